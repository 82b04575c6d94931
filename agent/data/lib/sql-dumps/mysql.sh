# shellcheck shell=sh
# Dumps the users' databases of MariaDB or MySQL. The caller defines `ask` and `dumper`, which run the two clients.
SYSTEM_DATABASES="'mysql', 'sys', 'information_schema', 'performance_schema'"

# Leaves out the temporary databases of a load. See mysql-scratch.ts.
filled_databases() {
  ask --raw --execute="SELECT DISTINCT table_schema FROM information_schema.tables WHERE table_schema NOT IN ($SYSTEM_DATABASES)
    AND table_schema NOT RLIKE '^kith_(new|old)_[0-9a-f]{16}\$' ORDER BY 1"
}

# One such view would fail the whole dump. Asking for the rows makes the server open each, as in mysql-contents.ts.
broken_views() {
  opened=$(ask --database="$1" --execute="SELECT table_comment <> 'VIEW', CONCAT(table_schema, '.', table_name), table_rows
    FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type = 'VIEW'" </dev/null) || return
  printf '%s\n' "$opened" | grep '^1' | cut -f 2
}

# dump_sql [DATABASE]: without one, dumps all that have tables. A single database is not named, so that it loads into any other.
dump_sql() {
  names=$1
  [ -n "$names" ] || names=$(filled_databases) || return
  [ -n "$names" ] || { echo 'ERROR: the server has no tables' >&2 && return 1; }
  views=$(printf '%s\n' "$names" | while IFS= read -r name; do broken_views "$name" || exit; done) || return
  set -f
  IFS='
'
  # shellcheck disable=SC2086 # One name in each line.
  set -- $names
  if [ $# = 1 ]; then set -- -- "$1"; else set -- --databases -- "$@"; fi
  for view in $views; do
    printf '%s\n' "-- Left out the broken view \"$view\""
    set -- "--ignore-table=$view" "$@"
  done
  unset IFS
  # Definers are accounts. Only MariaDB's newer clients understand the line about the sandbox.
  # shellcheck disable=SC2016
  { status=$({ {
    dumper --loose-set-gtid-purged=OFF --single-transaction --no-tablespaces --routines --events --hex-blob \
      --default-character-set=utf8mb4 --max-allowed-packet=1G "$@"
    echo $? >&6
  } | LC_ALL=C sed -E -e '1{/enable the sandbox mode/d;}' \
    -e '/^(\/\*!5[0-9]{4} (CREATE|DEFINER)|CREATE DEFINER)/s/DEFINER=`[^`]*`(@`[^`]*`)? ?//' >&5 || echo failed >&6; } 6>&1); } 5>&1
  [ "$status" = 0 ]
}
