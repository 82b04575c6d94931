# shellcheck shell=sh
. ./common.sh
. ../test-restores/scripts/postgresql-server.sh
. ../../lib/sql-dumps/postgresql.sh

if [ "$3" = dump ]; then
  shift 3
  dump_sql "$@" 2>"$log" || fail
  verdict passed ''
fi
filled_databases 2>"$log" || fail
PGUSER=$(wanted user) PGPASSWORD=$(wanted password) PGDATABASE=$(wanted database)
export PGPASSWORD
ask --command='SELECT 1' >/dev/null 2>&1 || verdict passed refuses
verdict passed accepts
