# For an app that is one package of a workspace. The agent sets KITH_NODE_WORKSPACE to the workspace's root, and
# KITH_NODE_PACKAGES to the folders of the packages that the app needs, one per line, in the order of building.

ROOT_DIR=${KITH_NODE_WORKSPACE:-$BUILD_DIR}

# at_root COMMAND...: runs a command in the folder that has the lockfile.
at_root() {
  local status
  cd "$ROOT_DIR"
  "$@"
  status=$?
  cd "$BUILD_DIR"
  return "$status"
}

# read_scripts: sets SCRIPTS for the package in the current folder.
read_scripts() {
  local PRUNABLE MANAGER PACKAGE LOCKFILE NOTE
  read_package
}

# The root decides the package manager, and the app has the scripts.
read_app() {
  at_root read_package
  [ "$ROOT_DIR" = "$BUILD_DIR" ] || read_scripts
}

build_packages() {
  [ "$ROOT_DIR" != "$BUILD_DIR" ] || return 0
  local dir dirs SCRIPTS
  export PATH="$PATH:$ROOT_DIR/node_modules/.bin"
  mapfile -t dirs < <(printf %s "$KITH_NODE_PACKAGES")
  for dir in "${dirs[@]}"; do
    cd "$dir"
    read_scripts
    has_script build || continue
    title "Building ${dir#"$ROOT_DIR"/}, which the app uses"
    run_script build
  done
  cd "$BUILD_DIR"
}

# Programs are installed at the root, but commands such as node_modules/.bin/next expect them in the app.
link_programs() {
  [ "$ROOT_DIR" != "$BUILD_DIR" ] && [ -d "$ROOT_DIR/node_modules/.bin" ] || return 0
  local file up
  up=$(realpath --relative-to=. "$ROOT_DIR")
  mkdir -p node_modules/.bin
  for file in "$up"/node_modules/.bin/*; do
    # pnpm writes scripts, which work only in their own folder.
    [ ! -L "$file" ] || [ -e "${file#"$up"/}" ] || ln -sf "../../$file" node_modules/.bin/
  done
  echo "export PATH=\"\$PATH:\$HOME/$up/node_modules/.bin\"" >>.profile.d/nodejs.sh
}
