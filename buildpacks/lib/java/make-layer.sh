#!/usr/bin/env bash
# make-layer.sh KEY DIR CACHE: fills DIR with the JDK of that key.
set -euo pipefail
KEY=$1 DIR=$2 CACHE_DIR=$3
source "$(dirname "$0")/jdk.sh"

if [[ $KEY =~ ^temurin-(jdk[0-9a-z._-]+)-$JDK_ARCH$ ]]; then
  name="Temurin ${BASH_REMATCH[1]/_/+}"
  path="version/${BASH_REMATCH[1]/_/%2B}/linux/$JDK_ARCH/jdk/hotspot/normal/eclipse"
  { sum=$(get "$TEMURIN/checksum/$path") && download "$name" "$TEMURIN/binary/$path" "$CACHE_DIR/jdk.tgz" sha256 "$sum"; } ||
    fail "Cannot download $name." 'Push again when this host reaches the network.'
  tar -xzf "$CACHE_DIR/jdk.tgz" -C "$DIR" --strip-components=1 --no-same-owner --exclude={jmods,src.zip,man}
else
  home=$(host_jdks | sed -n "s/^[0-9]* $KEY //p" | sed -n 1p)
  [ -n "$home" ] || fail "This host has no JDK for the layer \"$KEY\"."
  info "Copying $home"
  copy_jdk "$home" "$DIR"
fi
