#!/bin/sh
# Installs the locked dependencies in a fresh checkout. They include the Node that Kith runs on (npm's node-linux-*
# packages), regardless of the host's Node version. `setup.sh run` omits the development dependencies, which are the
# majority. Does nothing if it has already run for this lockfile.
set -eu
cd "$(dirname "$0")/.."
what=${1:-all}
stamp=node_modules/.kith-setup
for done in all "$what"; do
  if [ -f "$stamp-$done" ] && cmp -s package-lock.json "$stamp-$done"; then exit 0; fi
done
for tool in git tar bash; do
  command -v "$tool" >/dev/null || { echo "Kith needs \"$tool\": install it first (Debian: apt install $tool)" >&2; exit 1; }
done
echo "Installing dependencies (once)..." >&2
omit=
[ "$what" = all ] || omit=--omit=dev
# The dependencies' own scripts would only compile parts of ssh2, which Kith does not use.
npm ci $omit --ignore-scripts --no-audit --no-fund --no-update-notifier --loglevel=error >&2
npm run $omit --silent prepare >&2
node_modules/.bin/node -e 'if (Number(process.versions.node.split(".")[0]) < 24) process.exit(1)' || {
  echo "Kith needs Node 24 but found $(node --version). Node 24 is installed automatically only on Linux x64 and arm64." >&2
  exit 1
}
cp package-lock.json "$stamp-$what"
