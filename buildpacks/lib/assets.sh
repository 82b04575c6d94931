# shellcheck shell=bash
# For languages whose apps build their assets with Node.js. buildpacks/nodejs/lib/order.sh explains the order.

# build_scripts WRAPPER...: runs the build script of package.json, if it has been waiting for this language's packages.
# WRAPPER is a command that runs its arguments where they find those packages.
build_scripts() {
  [[ -n ${KITH_NODE_BESIDE:-} && -n ${KITH_NODE_PACK:-} ]] || return 0
  "$@" env KITH_NODE_STEP=build "$KITH_NODE_PACK/bin/compile" "$BUILD_DIR" "$CACHE_DIR" "$ENV_DIR" || exit 1
}
