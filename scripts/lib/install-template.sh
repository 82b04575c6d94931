#!/bin/sh
# Installs Kith @VERSION@ on Debian, Ubuntu or Raspberry Pi OS: sudo sh install.sh [--join TOKEN]
# All flags go to `kith service:install`. The package comes from this script's folder, or else from KITH_RELEASE_URL.
set -eu

fail() {
  echo "Cannot install Kith: $1" >&2
  exit 1
}

# Nothing runs before the last line, so a download that was cut short does no harm.
main() {
  command -v apt-get >/dev/null || fail 'this system has no apt. Use the npm package'
  arch=$(dpkg --print-architecture)
  name=kith_@VERSION@_$arch.deb
  sum=$(echo '@SUMS@' | grep -F "  $name") || fail "this release has no package for $arch"
  [ "$(id -u)" = 0 ] || fail 'this needs root. Run it with sudo'
  url='@URL@'
  url=${KITH_RELEASE_URL:-$url}

  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  if [ -f "$(dirname "$0")/$name" ]; then
    cp "$(dirname "$0")/$name" "$work/"
  else
    [ -n "$url" ] || fail "$name is not beside this script. Put it there, or set KITH_RELEASE_URL"
    command -v curl >/dev/null || fail 'the download needs curl. Run: sudo apt install curl'
    curl -fL# --connect-timeout 30 --speed-time 120 -o "$work/$name" "${url%/}/$name" ||
      fail "curl could not download ${url%/}/$name"
  fi
  (cd "$work" && echo "$sum" | sha256sum --check --status) || fail "$name does not match its checksum. Download it again"
  # apt reads packages as an unprivileged user.
  chmod -R a+rX "$work"

  apt-get update </dev/null || echo 'Continuing with the package lists that this host has' >&2
  # A new server often installs its updates just now, and apt-get would not wait for that.
  KITH_SKIP_SETUP=1 DEBIAN_FRONTEND=noninteractive apt-get install -oDPkg::Lock::Timeout=600 --yes "$work/$name" </dev/null
  # Another kith, such as npm's, may come first on the PATH.
  "$(dpkg --listfiles kith | grep '/usr/bin/kith$')" service:install "$@"
}

main "$@"
