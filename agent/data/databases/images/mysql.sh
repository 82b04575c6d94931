# shellcheck shell=sh
. ./common.sh
. ../../lib/sql-dumps/mysql.sh

client=$(command -v mariadb || command -v mysql || echo mariadb)
dump=$(command -v mariadb-dump || command -v mysqldump || echo mariadb-dump)
# A file of vars that is shared with the app may name the server.
unset MYSQL_HOST MARIADB_HOST
main=$(setting MARIADB_DATABASE MYSQL_DATABASE)
tcp="--protocol=tcp --host=127.0.0.1 --port=$port"

# shellcheck disable=SC2086 # $way has several options.
ask() { "$client" --no-defaults $way --user="$user" --default-character-set=utf8mb4 --batch --skip-column-names "$@"; }
# shellcheck disable=SC2086
dumper() { "$dump" --no-defaults $way --user="$user" "$@"; }

# The socket is faster, but may be elsewhere.
try_login() {
  user=$1
  export MYSQL_PWD="$2"
  for way in --protocol=socket "$tcp"; do
    refusal=$(ask --execute="${3:-SELECT 1}" 2>&1 </dev/null) && return
  done
  return 1
}
as_admin() { try_login root "$(setting MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)" 'SELECT 1 FROM mysql.db LIMIT 1'; }
as_app() { own=$(setting MARIADB_USER MYSQL_USER) && try_login "$own" "$(setting MARIADB_PASSWORD MYSQL_PASSWORD)"; }
as_given() { try_login "$KITH_USER" "$KITH_PASSWORD"; }
refused() {
  printf '%s\n' "The server refuses the login in its config vars. $refusal" >&2
  return 1
}

case $task in
  shell)
    as_app || as_admin || refused || exit
    # MariaDB's client would warn of a login without a password, because it gets that from the environment.
    [ "${client##*/}" != mariadb ] || way="$way --skip-ssl-verify-server-cert"
    # shellcheck disable=SC2086
    exec "$client" --no-defaults $way --user="$user" --default-character-set=utf8mb4 --database="$main" "$@"
    ;;
  survey)
    # At its first start, the image runs a server without a port, and stops it again.
    way=$tcp user=root
    if MYSQL_PWD=$(setting MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD) ask --execute='SELECT 1' 2>&1 | grep -q '^ERROR 200[23]'; then
      echo starting
      exit
    fi
    if as_admin; then echo admin; elif as_app; then echo user; else reporting refused; fi
    reporting ask --raw --execute="SELECT schema_name FROM information_schema.schemata WHERE schema_name NOT IN ($SYSTEM_DATABASES)"
    ;;
  sql)
    as_admin || as_app || reporting refused
    reporting dump_sql "$database"
    ;;
  *)
    "as_$1" || reporting refused
    shift
    # shellcheck disable=SC2086
    reporting "$client" --no-defaults $way --user="$user" "$@"
    ;;
esac
