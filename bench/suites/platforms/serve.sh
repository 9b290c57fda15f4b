#!/bin/bash
# The guest's end of a virtio port. For each line "ID SCRIPT" it answers "ID EXIT-CODE OUTPUT".
# Both texts are in base64.
until [ -e "/dev/virtio-ports/$1" ]; do sleep 0.2; done
exec 3<>"/dev/virtio-ports/$1" 4<> <(:)
mkdir -p /run/scripts
while :; do
  # The port reads as empty while the host is not connected.
  read -r -u 3 id script || { read -r -t 0.5 -u 4; continue; }
  (
    file=/run/scripts/$id
    base64 -d <<<"$script" >"$file"
    bash -e "$file" </dev/null >"$file.out" 2>&1 3>&- 4>&-
    answer="$id $? $(base64 -w0 "$file.out")"
    { flock 5 && echo "$answer" >&3; } 5>"/run/scripts/$1.lock"
    rm "$file" "$file.out"
  ) &
done
