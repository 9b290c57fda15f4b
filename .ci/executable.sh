#!/usr/bin/env bash
# The executable as a machine without Node.js gets it: built, packed, unpacked from the .deb, run.
set -euo pipefail
cd "$(dirname "$0")/.."
DPKG_DEB_COMPRESSOR_LEVEL=0 npm run --silent deb -- --arch "$(node -p process.arch)"
version=$(node -p 'require("./package.json").version')
temp=$(mktemp -d)
started=()
trap 'kill "${started[@]}" 2>/dev/null || true; wait; rm -rf "$temp"' EXIT
dpkg-deb --extract "build/bellwether_${version/-/\~}_$(dpkg --print-architecture).deb" "$temp"
cd "$temp"
ln -s "$(command -v sh)" "$(command -v sleep)" usr/bin/
grep -q '^ExecStart=/usr/bin/bellwether agent$' usr/lib/systemd/system/bellwether.service
[ -z "$(find etc -type f)" ]

# The file would not start if it obeyed NODE_OPTIONS.
alone=(env -i PATH="$temp/usr/bin" NODE_OPTIONS=--require=./tracer.cjs BELLWETHER_SOCKET="$temp/a.sock")
bellwether() { timeout 60 "${alone[@]}" bellwether "$@"; }
# expect TEXT COMMAND... fails unless the command succeeds and prints the text.
expect() {
  local text=$1 output
  shift
  output=$("$@" 2>&1) && [[ $output == *"$text"* ]] || { echo "no '$text' from $*: ${output:0:2000}"; exit 1; }
}
await() {
  for _ in {1..300}; do grep -qs "$1" "$2" && return; sleep 0.1; done
  echo "no '$1' in: $(cat "$2")"
  exit 1
}
get() { node -e 'fetch(process.argv[1]).then(async (r) => r.ok && console.log(await r.text()))' "$1"; }

expect "$version" bellwether --version
expect 'Node.js is licensed' bellwether --licenses
expect 'Node.js is licensed' cat usr/share/doc/bellwether/copyright
"${alone[@]}" bellwether agent --name a --voters a --bind 127.0.0.1:0 --no-election --socket a.sock \
  --state-dir state --http 127.0.0.1:0 >agent.log 2>&1 &
started+=($!)
await 'takes commands' agent.log
"${alone[@]}" bellwether exec --agent --election job -- sh -c 'echo "has $NODE_OPTIONS"; sleep 600' >exec.log 2>&1 &
started=($! "${started[@]}")
await 'has --require' exec.log
expect "a leads 'job'" bellwether leader job
expect locked bellwether lock once -- sh -c 'echo locked'
expect '"verdict":"pass"' bellwether sim run crash-leader --json --html report.html
expect '' bellwether sim sweep crash-leader --seeds 1..2 --jobs 2
expect '"$schema"' bellwether sim list --schema

# An upgrade replaces the file under the running processes.
rm usr/bin/bellwether
http=$(sed -n 's/.* answers HTTP at //p' agent.log)
expect bellwether_ready get "http://$http/metrics"
expect '{"view":"live"' get "http://$http/ui"
kill "${started[0]}"
wait "${started[0]}" || [ $? = 143 ]
kill "${started[1]}"
wait "${started[1]}"
echo 'the executable ran an agent, an exec and the simulator'
