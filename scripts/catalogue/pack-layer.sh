#!/bin/bash
# `pack-layer.sh CACHE NAME NODE` writes the image layer CACHE/NAME.zst, and then NAME.sha256 with its digests
# before and after compression. Pack `base` first. Nothing is installed on this host.
set -euo pipefail
cache=$1 name=$2 node=$3
root=$cache/$name
PATH=$(dirname "$node"):$PATH

apt_get() {
  apt-get -qq --no-install-recommends -o Dir::Etc::SourceList="$cache/apt/sources.list" -o Dir::Etc::SourceParts=/nonexistent \
    -o Dir::State="$cache/apt" -o Dir::State::Status="$cache/apt/status" -o Dir::Cache="$root.apt" -o Debug::NoLocking=true "$@"
}

# The Debian mirror that this host's apt uses.
find_mirror() {
  # shellcheck disable=SC2016 # apt expands this.
  apt-get indextargets --format '$(SITE)' 'Origin: Debian' 'Label: Debian' | sed -n 1p
}

# Unpacks packages without running their scripts. Debian unstable is closest to the tag `latest`.
debian() {
  mkdir -p "$cache/apt/lists/partial" "$root.apt/archives/partial"
  mirror=$(find_mirror)
  : "${mirror:?apt knows no Debian mirror. Run this lab on Debian, after apt-get update}"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror sid main" >"$cache/apt/sources.list"
  if [ "$name" = base ]; then : >"$cache/apt/status"; fi
  apt_get update
  apt_get install --download-only "$@"
  for file in "$root.apt"/archives/*.deb; do
    dpkg-deb --fsys-tarfile "$file" | tar -x --keep-directory-symlink --exclude=./usr/share/{doc,man,locale}
    # Other layers leave out what the base has.
    if [ "$name" = base ]; then printf '%s\nStatus: install ok installed\n\n' "$(dpkg-deb -f "$file")" >>"$cache/apt/status"; fi
  done
  ldconfig -n usr/lib usr/lib/*-linux-gnu
}

conda() {
  micromamba create -qy --override-channels -c conda-forge --always-copy -p "$root/opt/conda" --relocate-prefix /opt/conda "$@"
}

npm_install() {
  mkdir app && cd app && echo '{}' >package.json
  npm install --ignore-scripts --no-audit --no-fund "$@"
}

rm -rf "$root" "$root.apt" && mkdir -p "$root" && cd "$root"
case $name in
base) debian base-files bash dash coreutils curl findutils grep hostname libc-bin libatomic1 libstdc++6 sed tzdata util-linux ;;
node) install -D "$node" usr/local/bin/node ;;
postgres) conda postgresql=17 ;;
mysql) conda mysql-server=8 mysql-client=8 ;;
gitea) conda gitea ;;
ollama) conda 'ollama=*=cpu*' ;;
mariadb) debian mariadb-server ;;
tar) debian tar gzip ;;
miniflux | mosquitto | syncthing | qbittorrent-nox) debian "$name" ;;
wordpress) debian wordpress wordpress-theme-twentytwentyfive apache2 libapache2-mod-php php-curl php-mysql php-xml ;;
zigbee2mqtt) npm_install zigbee2mqtt ;;
n8n)
  npm_install n8n@2.40.7
  # Its install script would download a binary. Without optimisation, it compiles in a fraction of the time.
  CFLAGS=-O0 CXXFLAGS=-O0 npm_config_nodedir=${node%/bin/node} npm explore sqlite3 -- node-gyp rebuild
  ;;
ghost)
  mkdir -p var/lib/ghost/current && cd var/lib/ghost/current
  tar -xf "$(npm pack --silent ghost@6)" --strip-components 1 && rm ghost-*.tgz
  npx --yes "$(node -p 'require("./package.json").packageManager.split("+")[0]')" install --prod --ignore-scripts --store-dir "$root.apt"
  ;;
*) echo "Unknown layer \"$name\"" >&2 && exit 1 ;;
esac
tar -cf "$root.part" -C "$root" --exclude='*.'{js.map,mjs.map,cjs.map,ts.map,d.ts,d.mts,d.cts,a} .
zstd -1qf "$root.part" -o "$root.zst"
digests=$(openssl sha256 -r "$root.part" "$root.zst")
rm -rf "$root" "$root.apt" "$root.part"
echo "$digests" >"$root.sha256"
