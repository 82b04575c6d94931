# shellcheck shell=bash
# Runs one buildpack. The arguments after the fourth are the `export` files of earlier buildpacks.
exec 2>&1
pack=$1 build=$2 cache=$3 env=$4; shift 4
for file in "$@"; do . "$file"; done
cd "$build" && exec "$pack/bin/compile" "$build" "$cache" "$env"
