#!/usr/bin/env bash
# Installs into build/frameworks the frameworks of docs/guides/frameworks.md, and a Node.js on which
# all of them run. Only tests of a release need them.
set -euo pipefail
cd "$(dirname "$0")/.."
mkdir -p build/frameworks
cp .ci/frameworks/package*.json build/frameworks
cd build/frameworks

rm -rf runtime
if node -e 'process.exit(parseInt(process.versions.node) >= 24 ? 0 : 1)'; then
  mkdir -p runtime/bin
  ln -s "$(command -v node)" runtime/bin/node
elif command -v micromamba >/dev/null; then
  micromamba create --quiet --yes --prefix "$PWD/runtime" --channel conda-forge 'nodejs=24'
else
  echo 'the frameworks are tested on Node.js 24 or later; run this with one, or install micromamba'
  exit 1
fi
PATH=$PWD/runtime/bin:$PATH npm ci --no-audit --no-fund --ignore-scripts
