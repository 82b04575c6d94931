# shellcheck shell=sh
# Starts a server on a data directory, or on a new one if $1 is a file.
. ./common.sh

DAMAGE='invalid page|checksum|could not (open|read) (file|block|directory)|missing chunk|corrupt|checkpoint record|could not access status|could not find the database system|not a valid data directory|contains invalid data|unexpected zero page|WAL ends before|pg_restore: error'
OBSTACLES='incompatible|could not (access file|load library)|is not available|extension control file|shared_preload|locale|unsupported version|pg_tblspc|out of shared memory|role .* does not exist'
unset PGDATA PGPORT PGOPTIONS PGSERVICE PGHOSTADDR
export PGHOST=/tmp PGUSER=kith_proof PGDATABASE=template1

data=$1
major='[0-9]'
if [ -d "$data" ]; then
  major=$(grep -E '^[0-9.]+$' "$data/PG_VERSION") || verdict failed 'its file PG_VERSION is missing or damaged'
  [ ! -L "$data/pg_wal" ] || verdict untried 'its WAL is in another folder'
fi
bin=''
for each in $(program postgres) /usr/local/pgsql/bin/postgres /usr/pgsql-*/bin/postgres /usr/lib/postgresql/*/bin/postgres; do
  if "$each" --version 2>/dev/null | grep -q "SQL) $major"; then bin=${each%/*}; fi
done
[ -n "$bin" ] || verdict absent 'the PostgreSQL version of this data is not installed'
PATH=$bin:$PATH

# The tables of these extensions are unreadable unless the server loads them at its start.
preloaded=''
for each in timescaledb vchord vectors; do
  if [ -e "$bin/../lib/$each.so" ] || [ -e "$bin/../lib/postgresql/$each.so" ]; then preloaded=${preloaded:+$preloaded,}$each; fi
done
printf '%s\n' 'local all kith_proof trust' 'local all all password' >/tmp/hba
: >/tmp/ident
cat >/tmp/conf <<CONF
hba_file = '/tmp/hba'
ident_file = '/tmp/ident'
listen_addresses = ''
unix_socket_directories = '/tmp'
shared_preload_libraries = '$preloaded'
shared_buffers = 32MB
dynamic_shared_memory_type = mmap
max_wal_size = 128MB
max_prepared_transactions = 100
max_locks_per_transaction = 256
hot_standby = off
autovacuum = off
fsync = off
log_line_prefix = ''
log_min_messages = fatal
log_min_error_statement = panic
CONF

fail() {
  # Routine lines use some of the same words, and details can quote rows.
  sed 's/^pg_dump: .*Error message from server: //' "$log" | grep -E '^(FATAL|PANIC|ERROR|postgres|initdb|pg_[a-z]+):|by signal' |
    grep -vE 'database system is|: (detail|hint):' >/tmp/errors
  log=/tmp/errors
  explain "$DAMAGE" "$OBSTACLES"
}

if [ -d "$data" ]; then
  chmod 700 "$data"
  rm -rf "$data/postmaster.pid" "$data/postgresql.auto.conf" "$data"/*.signal "$data/recovery.conf" "$data"/pg_replslot/*
  # The name of the superuser is unknown, and single-user mode needs none.
  echo 'CREATE ROLE kith_proof SUPERUSER LOGIN' | postgres --single -D "$data" -c config_file=/tmp/conf template1 >/dev/null 2>>"$log" || fail
else
  data=/tmp/data
  initdb --no-sync --auth=trust --encoding=UTF8 --locale=C --username=kith_proof "$data" >/dev/null 2>>"$log" || fail
fi
postgres -D "$data" -c config_file=/tmp/conf >>"$log" 2>&1 &
server=$!
until_ready pg_isready || fail
