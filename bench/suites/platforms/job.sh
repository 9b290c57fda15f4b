#!/bin/bash
# The work that only one may do at a time. It starts no process, which is slow under emulation.
exec 3<> <(:)
while :; do
  echo "work $EPOCHREALTIME ${1:-$HOSTNAME} $BELLWETHER_TERM"
  read -r -t 0.25 -u 3
done
