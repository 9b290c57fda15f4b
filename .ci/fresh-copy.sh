# For scripts that try a fresh copy of the project on another Node.js. They source this in the checkout.
command -v micromamba >/dev/null || { echo 'this needs micromamba, to install Node.js'; exit 1; }
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
export npm_config_audit=false npm_config_update_notifier=false npm_config_prefer_offline=true

# fresh_copy [VERSION] fills $home/project, and puts that Node.js from conda-forge on the PATH.
fresh_copy() {
  micromamba create --quiet --yes --always-copy --prefix "$home/node" --channel conda-forge "nodejs${1:+=$1}"
  export PATH=$home/node/bin:$PATH
  mkdir "$home/project"
  git ls-files -z | tar --create --null --files-from - | tar --extract --directory "$home/project"
  # The Finder of macOS leaves one in each folder that it shows.
  find "$home/project" -type d -printf '%p/.DS_Store\0' | xargs -0 touch
}

# quiet_install runs `npm ci`, which may print a dozen lines and no warning.
quiet_install() {
  local printed
  echo "Node.js $(node --version) with npm $(npm --version)"
  printed=$(npm ci 2>&1) || { echo "$printed"; return 1; }
  echo "$printed"
  printed=$(grep -vE '^npm warn Unknown (user|global|env) config' <<<"$printed") # the caller's settings
  if [ "$(wc -l <<<"$printed")" -gt 12 ] || grep -qiE 'warn|\[[A-Z_]+\]' <<<"$printed"; then
    echo 'npm ci must print at most 12 lines, and no warning'
    return 1
  fi
}

short_demo() {
  npm run --silent demo -- --nodes 3 --script 'kill leader @2s' | tail -1
}
