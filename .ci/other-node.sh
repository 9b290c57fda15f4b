#!/usr/bin/env bash
# .ci/other-node.sh [VERSION] follows the README as a user would: without Git's history, and on that
# Node.js from conda-forge. The default is the newest, with the newest npm. Tests run without root.
set -euo pipefail
cd "$(dirname "$0")/.."
source .ci/fresh-copy.sh
# The test of a rollback runs here too. Its release is built where the history is.
release=$(node scripts/releases/build.mjs)
fresh_copy "${1-}"
cp --archive --parents "$(realpath --relative-to=. "$release")" "$home/project"
[ $# -gt 0 ] || npm install --global --prefix "$home/node" --no-prefer-offline --loglevel=error npm@latest
cd "$home/project"
# The caller installs, because only its own settings may lead to the registry.
quiet_install
short_demo
.ci/quick-start.sh
user=()
if [ "$EUID" = 0 ]; then
  chown -R nobody: "$home"
  user=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
fi
user+=(env -i HOME="$home" PATH="$home/node/bin:/usr/local/bin:/usr/bin:/bin" CI=true NO_COLOR=1)
"${user[@]}" npm test
"${user[@]}" npm run test:slow
"${user[@]}" npx vitest run test/e2e/library/rollback.long.test.ts
