#!/usr/bin/env bash
# Provides Node.js 24 or later as ./runtime/bin/node: the caller's own, or one from conda-forge.
set -euo pipefail
rm -rf runtime
if node -e 'process.exit(parseInt(process.versions.node) >= 24 ? 0 : 1)'; then
  mkdir -p runtime/bin
  ln -s "$(command -v node)" runtime/bin/node
elif command -v micromamba >/dev/null; then
  micromamba create --quiet --yes --prefix "$PWD/runtime" --channel conda-forge 'nodejs=24'
else
  echo 'these tests need Node.js 24 or later; run this with one, or install micromamba'
  exit 1
fi
