# shellcheck shell=bash
# kith: several-workers
# For apps that fork workers, which would otherwise count the host's cores. The names and sizes, in MiB, are Heroku's.
export MEMORY_AVAILABLE="${MEMORY_AVAILABLE:-${KITH_MEMORY_MIB:-512}}"
if [[ $MEMORY_AVAILABLE/${WEB_MEMORY:-1} =~ ^[1-9][0-9]*/[1-9][0-9]*$ ]]; then
  export WEB_MEMORY="${WEB_MEMORY:-$((MEMORY_AVAILABLE > 16384 ? 2048 : 512))}"
  : "${WEB_CONCURRENCY:=$((MEMORY_AVAILABLE < WEB_MEMORY ? 1 : MEMORY_AVAILABLE / WEB_MEMORY))}"
fi
export WEB_CONCURRENCY="${WEB_CONCURRENCY:-1}"
