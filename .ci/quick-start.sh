#!/usr/bin/env bash
# Follows the README's quick start in an empty project. That installs and builds this clone anew.
set -euo pipefail
clone=$(cd "$(dirname "$0")/.." && pwd)
project=$(mktemp -d)
trap 'rm -rf "$project"' EXIT
cd "$project"
echo '{}' >package.json
commands=$(sed '1,/^## Quick start/d' "$clone/README.md" | sed '1,/^```sh/d; /^```/,$d')
# If the package is missing, npx must not fetch one of that name.
npm_config_yes=false sh -ec "${commands//\/path\/to\/bellwether/$clone}"
"$clone/.ci/alone.sh" node "$clone/.ci/terminals.mjs" "$clone/README.md" job.mjs report
