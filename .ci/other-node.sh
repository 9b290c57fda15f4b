#!/usr/bin/env bash
# .ci/other-node.sh [VERSION] runs `npm ci && npm test` as a user would: without root, without
# Git's history, and on that Node.js from conda-forge. The default is the newest.
set -euo pipefail
cd "$(dirname "$0")/.."
command -v micromamba >/dev/null || { echo 'this needs micromamba, to install Node.js'; exit 1; }
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
micromamba create --quiet --yes --always-copy --prefix "$home/node" --channel conda-forge "nodejs${1:+=$1}"
mkdir "$home/project"
git ls-files -z | tar --create --null --files-from - | tar --extract --directory "$home/project"
# The test of a rollback runs here too. Its release is built where the history is.
release=$(node scripts/releases/build.mjs 0.3)
cp --archive --parents "$(realpath --relative-to=. "$release")" "$home/project"
cd "$home/project"
export PATH=$home/node/bin:$PATH
node --version
# The caller installs, because only its own settings may lead to the registry.
npm ci --no-audit --no-fund
user=()
if [ "$EUID" = 0 ]; then
  chown -R nobody: "$home"
  user=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
fi
user+=(env -i HOME="$home" PATH="$home/node/bin:/usr/local/bin:/usr/bin:/bin" CI=true NO_COLOR=1)
"${user[@]}" npm test
"${user[@]}" npm run test:slow
"${user[@]}" npx vitest run test/e2e/library/rollback.long.test.ts
