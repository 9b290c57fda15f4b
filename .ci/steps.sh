# The machinery of .ci/run: timed steps, counted tests, and the summary that ends every run.
set -euo pipefail
export CI=true NO_COLOR=1 # plain lines: whoever reads the log, a program too, finds the counts
ci=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
record=$(mktemp -d)
touch "$record/steps" "$record/tests"
background=
unset LEFT_FOR_RELEASE

# step NAME COMMAND... ends the run if the command fails.
step() {
  local name=$1 began=$SECONDS status=0
  shift
  echo "== $name ($(date +%T))"
  "$@" || status=$?
  printf '%s\t%s\t%s\n' "$name" "$((SECONDS - began))" "$status" >>"$record/steps"
  [ "$status" = 0 ] || { echo "FAILED: $name"; exit 1; }
}

# counted COMMAND... runs a command that ends in `vitest run`, with the reporter that judges skips.
counted() {
  # No test uses TLS, and with this variable each of their processes would first parse certificates.
  TEST_RECORD=$record/tests env -u NODE_EXTRA_CA_CERTS "$@" --reporter=default --reporter="$ci/reporter.mjs"
}

# counted_without_release COMMAND... does the same, but leaves out the tests with the tag `release`.
counted_without_release() {
  LEFT_FOR_RELEASE=true counted "$@" --tags-filter='!release'
}

# in_background FUNCTION runs the function's steps on the CPU time that the other steps leave idle.
in_background() {
  export ci record
  export -f step counted counted_without_release "$1"
  # Linux shares the CPU between sessions first, and only then by priority. So the function gets a
  # session with the least weight, or it would slow down each process that a test detaches.
  setsid chrt --idle 0 bash -euc "
    { echo 19 >/proc/self/autogroup; } 2>/dev/null || true
    $1" >"$record/background" 2>&1 </dev/null &
  background=$!
}

await_background() {
  local status=0
  wait "$background" || status=$?
  background=
  cat "$record/background"
  return "$status"
}

finish() {
  local status=$?
  [ -z "$background" ] || kill -- "-$background" 2>/dev/null || true
  node "$ci/summary.mjs" "$record" "$SECONDS" "$status" || status=1
  rm -rf "$record"
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT TERM
