# shellcheck shell=bash
# kith: several-workers
# gunicorn and uvicorn read WEB_CONCURRENCY. Like Heroku, allow 256 MiB per worker, and two workers per core plus one.
export DYNO_RAM="${KITH_MEMORY_MIB:-512}"
if [ -z "${WEB_CONCURRENCY:-}" ]; then
  export WEB_CONCURRENCY=$(($(nproc) * 2 + 1))
  [ $((WEB_CONCURRENCY * 256)) -le "$DYNO_RAM" ] || WEB_CONCURRENCY=$((DYNO_RAM < 256 ? 1 : DYNO_RAM / 256))
fi
