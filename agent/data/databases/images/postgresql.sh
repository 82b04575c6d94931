# shellcheck shell=sh
. ./common.sh
. ../../lib/sql-dumps/postgresql.sh

unset PGHOSTADDR PGSERVICE
PGUSER=$(setting POSTGRES_USER || echo postgres)
PGPASSWORD=$(setting POSTGRES_PASSWORD)
# The main database may have been dropped.
PGDATABASE=${database:-template1}
# At its first start, the image runs a server without a port, and stops it again.
export PGUSER PGPASSWORD PGDATABASE PGHOST=127.0.0.1 PGPORT="$port"

case $task in
  shell)
    PGDATABASE=$(setting POSTGRES_DB || echo "$PGUSER")
    exec psql "$@"
    ;;
  survey)
    pg_isready --quiet || { echo starting && exit; }
    echo admin
    reporting all_databases
    ;;
  sql) reporting dump_sql "$database" ;;
  convert) reporting pg_restore --no-owner --no-privileges --no-tablespaces --file=- ;;
  *) reporting ask "$@" ;;
esac
