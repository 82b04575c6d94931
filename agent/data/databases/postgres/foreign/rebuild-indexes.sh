# shellcheck shell=sh
# Runs in a dyno, for the PostgreSQL data in the folder $1 and the architecture $2. $3 is the `Origin` of that data.
# Exits with 3 if the dyno does not serve it, and with 4 if it needs no help.
exec 2>&1
# Kith's own scripts have done this before they opened the port.
[ -z "${KITH_PROVIDER:-}" ] || [ ! -e "$HOME/architecture" ] || exit 4
# Without a sandbox, /app is the home folder.
cd "$1" 2>/dev/null || cd "$HOME${1#/app}" || exit
{ read -r _ && read -r served && read -r _ && read -r PGPORT && read -r sockets; } <postmaster.pid || exit 3
# shellcheck disable=SC3013 # dash and BusyBox have it
[ "$served" -ef . ] || exit 3
mark=@MARK@$2
progress=$mark.partly
# pg_basebackup must be able to read these files.
umask 022
if [ "$3" = native ]; then
  : >"$mark"
  exit
fi

begin() {
  : >>"$progress"
  for file in @MARK@*; do [ "$file" = "$progress" ] || rm -f "$file"; done
}
# First, because the data may return to its former host with rows that were indexed here.
[ "$3" = unknown ] || begin

for folder in /usr/lib/postgresql/*/bin /usr/pgsql-*/bin /usr/local/pgsql/bin; do PATH=$PATH:$folder; done
unset PGHOSTADDR PGSERVICE
export PGPORT PGHOST="${sockets:-127.0.0.1}" PGCONNECT_TIMEOUT=20 PGUSER PGDATABASE=template1
export PGPASSWORD="${POSTGRESQL_POSTGRES_PASSWORD:-${POSTGRES_PASSWORD:-${POSTGRESQL_PASSWORD:-${PGPASSWORD:-}}}}"
[ -z "${POSTGRES_PASSWORD_FILE:-}" ] || PGPASSWORD=$(cat "$POSTGRES_PASSWORD_FILE")
[ -z "${POSTGRES_USER_FILE:-}" ] || POSTGRES_USER=$(cat "$POSTGRES_USER_FILE")
# The app's queries queue up behind a rebuild that waits for a lock.
export PGOPTIONS='-c search_path=pg_catalog -c role=none -c statement_timeout=0 -c lock_timeout=1s -c default_transaction_read_only=off'
sql() { printf '%s\n' "$1" | psql -XqAtw -v ON_ERROR_STOP=1; }

refusal=''
for PGUSER in "${POSTGRES_USER:-${PGUSER:-postgres}}" postgres kith "$(id -un 2>/dev/null)"; do
  answer=$(sql "SELECT 'superuser: ' || current_setting('is_superuser')" 2>&1)
  case $answer in *'superuser: on') refusal='' && break ;; esac
  refusal=${refusal:-$answer}
done
[ -z "$refusal" ] || { echo "Cannot log in as a superuser: $refusal"; exit 1; }

rebuild() {
  needed=$(sql "SELECT 2 * pg_relation_size($1) / 1024 + 32768") || return
  free=$(df -Pk . | { read -r _ && read -r _ _ _ kib _ && echo "$kib"; })
  [ "${free:-$needed}" -ge "$needed" ] || { echo "An index needs $((needed / 1024)) MiB of free disk space"; return 1; }
  # The functions of an index may expect to find its table's schema and the extensions.
  sql "SELECT 'SET search_path = public, ' || string_agg(DISTINCT space::regnamespace::text, ', '), format('REINDEX INDEX %s', $1::regclass)
    FROM (SELECT extnamespace FROM pg_extension UNION SELECT relnamespace FROM pg_class WHERE oid = $1) spaces (space)
    WHERE space <> 'pg_catalog'::regnamespace \\gexec"
}

# A limit of -2 marks a half-dropped database.
databases=$(sql 'SELECT oid FROM pg_database WHERE datallowconn AND datconnlimit <> -2') || exit 1
status=0
for database in $databases; do
  PGDATABASE=template1
  PGDATABASE=$(sql "SELECT datname FROM pg_database WHERE oid = $database") || exit 1
  indexes=$(sql "$KITH_INDEXES_SQL") || status=1
  for index in $indexes; do
    ! grep -qsx "$index" "$progress" || continue
    if rebuild "${index#*/}"; then echo "$index" >>"$progress"; else status=1; fi
  done
done
[ $status = 0 ] && begin && mv "$progress" "$mark"
