# shellcheck shell=bash
# Interleaves the steps of Node.js with those of another language, which the agent names in KITH_NODE_BESIDE:
#
#   1. The agent runs this buildpack, which installs its packages.
#   2. The other buildpack installs its own, calls `build_scripts` (lib/assets.sh), and compiles its assets.
#   3. The agent runs this buildpack with KITH_NODE_STEP=finish, which prunes.

# What later steps need to know from earlier ones.
KEPT_VARS=(DONE SCRIPTS PRUNABLE MANAGER PACKAGE LOCKFILE NEEDS_DENO YARN_LINKER BRINGS_YARN_CACHE HAD_MODULES)

# run_until STEP: runs the steps up to this one, except those that have already succeeded.
run_until() {
  local step name
  DONE=
  # shellcheck source=/dev/null
  [ ! -f "$PACK_DIR/steps" ] || source "$PACK_DIR/steps"
  [[ -z $DONE || -z $NEEDS_DENO ]] || deno_env
  for step in install build finish; do
    if [[ $DONE != *"$step"* ]]; then
      "${step}_step"
      DONE+=" $step"
      for name in "${KEPT_VARS[@]}"; do printf '%s=%q\n' "$name" "${!name:-}"; done >"$PACK_DIR/steps"
    fi
    [ "$step" != "$1" ] || return 0
  done
}

# packages_need_assets LANGUAGE: whether installing may already use or package what the build script makes.
packages_need_assets() {
  [ "$1" = python ] || return 1
  [[ -f setup.py || -f bin/pre_compile ]] || grep -qs '^\[build-system\]' pyproject.toml ||
    grep -qsE '^\s*(-e\s*)?\.' requirements.txt
}

# begin_beside LANGUAGE: runs the steps that come before that language's buildpack.
begin_beside() {
  [ -z "${KITH_NODE_IS_LAST:-}" ] || return 0
  if [ -n "${KITH_STRICT_BUILD:-}" ] && ! packages_need_assets "$1"; then
    # Symfony UX ships its JavaScript in Composer's packages.
    if [ "$1" != php ] || ! grep -qE '"(file|link):(\./)?vendor/' package.json; then run_until install; fi
    return
  fi
  # This app may rely on Heroku's order, so keep that where it works. A new process keeps `set -e` in force.
  if ! KITH_NODE_STEP=build "$PACK_DIR/bin/compile" "$BUILD_DIR" "$CACHE_DIR" "$ENV_DIR"; then
    info "Trying that again after the app's other packages are installed"
    return
  fi
  # Rails runs the build tools again. Django may collect all of node_modules, so it must see them pruned.
  [[ $1 = ruby || -n ${KITH_STRICT_BUILD:-} ]] || run_until finish
}

# manager_env: prints the settings with which another buildpack's `npm install` or the like keeps the build tools.
manager_env() {
  case "$MANAGER" in
    npm) printf '%s\n' "npm_config_${WITH_DEV#--}" "npm_config_cache=$CACHE_DIR/npm" ;;
    yarn) printf '%s\n' YARN_PRODUCTION=false "YARN_CACHE_FOLDER=$CACHE_DIR/yarn" ;;
    pnpm) printf '%s\n' npm_config_production=false {,p}"npm_config_store_dir=$CACHE_DIR/pnpm" ;;
  esac
}
