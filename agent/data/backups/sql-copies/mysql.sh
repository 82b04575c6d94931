# shellcheck shell=sh
. ./common.sh
. ../test-restores/scripts/common.sh
. ../../lib/sql-dumps/mysql.sh

daemon=$(program mariadbd mysqld) || verdict absent 'neither MariaDB nor MySQL is installed'
client=$(program mariadb mysql) || verdict absent 'the client of MariaDB or MySQL is not installed'
dump=$(program mariadb-dump mysqldump) || verdict absent 'mysqldump is not installed'
ask_as() {
  user=$1
  shift
  "$client" --no-defaults --socket=/tmp/socket --user="$user" --default-character-set=utf8mb4 --batch --skip-column-names "$@"
}
ask() { ask_as kith_dump "$@"; }
dumper() { "$dump" --no-defaults --socket=/tmp/socket --user=kith_dump "$@"; }

fail() {
  grep -vE '\[(Note|Warning|System)\]|^WARNING|unknown variable .loose' "$log" >/tmp/errors
  log=/tmp/errors
  explain 'corrupt|checksum' 'unsupported redo log|upgrade|downgrade'
}

# --skip-grant-tables would hide the events and accept every login. The copy may have a policy for passwords.
export MYSQL_PWD=Kith-dump-1
cat >/tmp/account <<SQL
CREATE USER IF NOT EXISTS kith_dump@localhost IDENTIFIED BY '$MYSQL_PWD';
GRANT ALL ON *.* TO kith_dump@localhost;
SQL
# A refused login is an answer too, or the wait would never end.
# shellcheck disable=SC2317 # until_ready calls it.
answers() { ask --execute='SELECT 1' 2>&1 | grep -qE '^(1$|ERROR (1045|1130|1698))'; }
start() {
  : >"$log"
  "$daemon" --no-defaults --socket=/tmp/socket --pid-file=/tmp/pid --tmpdir=/tmp --secure-file-priv=/tmp --init-file=/tmp/account \
    --skip-networking --skip-name-resolve --skip-log-bin --loose-skip-slave-start --loose-mysqlx=OFF --event-scheduler=OFF \
    --max-allowed-packet=1G --net-write-timeout=86400 \
    --performance-schema=OFF --innodb-buffer-pool-size=64M --innodb-use-native-aio=0 "$@" >>"$log" 2>&1 &
  server=$!
  until_ready answers
}
# MySQL 8 starts only with the setting that made its files.
start --datadir="$1" || { grep -q lower_case_table_names "$log" && start --datadir="$1" --lower-case-table-names=1; } || fail
: >"$log"

if [ "$3" = dump ]; then
  dump_sql "$4" 2>>"$log" || fail
  verdict passed ''
fi
filled_databases 2>>"$log" || fail
accepts() {
  MYSQL_PWD=$(wanted "$2")
  ask_as "$1" --database="$3" --execute='SELECT 1' >/dev/null 2>&1
}
accepts "$(wanted user)" password "$(wanted database)" || verdict passed refuses
[ ! -e @LOGIN@/admin ] || accepts root admin '' || verdict passed refuses
verdict passed accepts
