#!/usr/bin/env bash
# Builds, and runs the demo, on the oldest minor version of each line of Node.js that the README names.
set -euo pipefail
cd "$(dirname "$0")/.."
versions=$(grep '^In a clone, with Node.js' README.md | grep -oE '[0-9]+\.[0-9]+')
for version in $versions; do
  (
    source .ci/fresh-copy.sh
    fresh_copy "$version"
    cd "$home/project"
    quiet_install
    short_demo
  )
done
