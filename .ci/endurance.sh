#!/usr/bin/env bash
# .ci/endurance.sh runs the benchmarks that are checks and publish no figure. Run it before a
# release, as root on a quiet machine, because most of them have limits in real time.
set -euo pipefail
cd "$(dirname "$0")/.."
npm run --silent build
npm install --prefix build/pm2 --no-audit --no-fund pm2@6
PATH=$PWD/build/pm2/node_modules/.bin:$PATH
for suite in exit replicas leases edge pm2 notice-flood day; do
  echo "== $suite ($(date +%T))"
  npm run --silent bench -- "$suite" --no-build
done
