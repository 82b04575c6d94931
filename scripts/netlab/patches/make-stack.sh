#!/bin/sh
# Usage: make-stack.sh FILE PACKAGE URL
#
# Writes a small debian-13 with the database servers and the file PACKAGE. Its apt knows only the repository at URL.
# shellcheck disable=SC2016 # apt and mmdebstrap expand these.
set -eu
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
mkdir -p "$(dirname "$1")"
mmdebstrap --quiet --variant=apt --format=tar --include=busybox,iproute2,iptables,postgresql,procps,redis-server,tini,zstd \
  --dpkgopt="$(printf 'path-exclude=/usr/%s\n' 'share/doc/*' 'share/locale/*' 'share/i18n/*' 'lib/*/libLLVM*' 'lib/*/libz3*' \
    'lib/postgresql/*/lib/bitcode/*' 'lib/postgresql/*/lib/llvmjit*')" \
  --setup-hook='mkdir -p "$1/etc/postgresql-common"' \
  --setup-hook='echo create_main_cluster = false >"$1/etc/postgresql-common/createcluster.conf"' \
  --customize-hook="dpkg --root=\"\$1\" --install '$2'" \
  --customize-hook='chroot "$1" sh -c "groupadd -g 61000 dyno && useradd -u 61000 -g dyno -d /app dyno && install -d -o dyno -g dyno /app"' \
  --customize-hook="echo 'deb [trusted=yes] $3 ./' >\"\$1/etc/apt/sources.list\"" \
  trixie "$1.tar" "$mirror"
zstd -qf --rm "$1.tar" -o "$1.part"
mv "$1.part" "$1"
