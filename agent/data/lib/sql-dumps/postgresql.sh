# shellcheck shell=sh
# Dumps the users' databases of PostgreSQL. The caller sets PGHOST and the login.
ask() { psql --no-psqlrc --no-password --quiet --no-align --tuples-only --set=ON_ERROR_STOP=1 "$@"; }

all_databases() { ask --command='SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY 1'; }

# An extension's own tables do not count.
filled_databases() {
  all=$(all_databases) || return
  printf '%s\n' "$all" | while IFS= read -r name; do
    [ -n "$name" ] || continue
    PGDATABASE=$name ask --command="SELECT current_database() FROM pg_class c WHERE oid >= 16384 AND relpersistence <> 't'
      AND relkind IN ('r', 'p', 'v', 'm') AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND deptype = 'e') LIMIT 1" || exit
  done
}

# dump_sql [DATABASE [OPTION...]]: without one, dumps all that have tables. A single database is not named, so that it loads into any other.
dump_sql() {
  names=$1
  shift
  [ -n "$names" ] || names=$(filled_databases) || return
  [ -n "$names" ] || { echo 'ERROR: the server has no tables' >&2 && return 1; }
  [ "$(printf '%s\n' "$names" | wc -l)" -eq 1 ] || set -- --create "$@"
  printf '%s\n' "$names" | while IFS= read -r name; do
    PGDATABASE=$name pg_dump --no-password --no-owner --no-privileges --no-tablespaces --no-subscriptions "$@" || exit
  done
}
