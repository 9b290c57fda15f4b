#!/usr/bin/env bash
# Runs the simulator's swarms with 1,000 seeds that are new each time. Fixed seeds only show again
# what has been mended for them. FIRST_SEED=N repeats an earlier run.
set -u
cd "$(dirname "$0")/.."

# The seeds below ten million are left to tests, and to searches by hand.
first=${FIRST_SEED:-$(node --print 'crypto.randomInt(10_000_000, 2_000_000_000)')}
if ! [[ $first =~ ^[1-9][0-9]*$ ]]; then
  echo "FIRST_SEED must be a whole number above 0, not '$first'" >&2
  exit 2
fi
repeat="To repeat these runs on this commit: npm run build && FIRST_SEED=$first .ci/new-seeds.sh"

echo "$repeat"
status=0
for swarm in elections:880 jobs:60 replicas:60; do
  flags=(--workload "${swarm%:*}" --seeds "$first..$((first + ${swarm#*:} - 1))")
  echo "bellwether sim swarm ${flags[*]}"
  node dist/cli/main.js sim swarm "${flags[@]}" || status=$?
done
echo "$repeat"
exit "$status"
