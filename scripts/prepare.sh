#!/bin/sh
# npm runs this before packing the project (also from a git URL), and after `npm install` or `npm ci` in a checkout.
# Only packing needs a build, and only then is npm_package_resolved the path of the source folder. Otherwise it is
# empty, or `null` when `npm install --global .` links a checkout.
set -eu

# npm 9 deletes this link along with the Node for the other architecture.
link_node() {
  for node in node_modules/node-linux-*/bin/node; do
    [ ! -x "$node" ] || [ -e node_modules/.bin/node ] || ln -sf "../${node#*/}" node_modules/.bin/node
  done
}

# Under an old Node, such as Debian 12's, npm silently skips the binaries of the bundler and other tools.
# Kith's own Node and npm are on the PATH by now, and add them.
add_skipped_binaries() {
  [ -x node_modules/.bin/node ] && [ "${npm_config_global:-}" != true ] || return 0
  node -e 'import("rolldown")' 2>/dev/null ||
    npm install --no-save --ignore-scripts --no-audit --no-fund --prefer-offline --loglevel=error
}

case ${npm_package_resolved:-} in
  /*) ;;
  *) link_node; add_skipped_binaries; exit 0 ;;
esac
if ! command -v rolldown >/dev/null; then
  echo 'Cannot build Kith: its dependencies are not installed.' >&2
  if [ "${npm_config_global:-}" = true ]; then
    # https://github.com/npm/cli/issues/8440
    echo 'Before version 12, npm leaves them out of a global installation from git. Install in two steps:' >&2
    echo '  npm pack GIT-URL && npm install --global ./kith-*.tgz' >&2
  else
    echo 'Run `npm ci`, and try again.' >&2
  fi
  exit 1
fi
exec npm run build
