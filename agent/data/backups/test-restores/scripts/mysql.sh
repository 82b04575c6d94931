# shellcheck shell=sh
# Recovers a data directory of MariaDB or MySQL, and checks every table.
. ./common.sh

DAMAGE="corrupt|checksum|marked as crashed|exist in engine|tablespace is missing|missing file_checkpoint|header page|incorrect (information|file format)|was not found|check.error"
OBSTACLES='unsupported redo log|upgrade after a crash|upgrade required|downgrade|lower_case_table_names|\[error\].*(encryption (key|plugin)|keyring|page.size)|unknown storage engine|prepared transactions'

daemon=$(program mariadbd mysqld) || verdict absent 'neither MariaDB nor MySQL is installed'
client=$(program mariadb mysql) || verdict absent 'the client of MariaDB or MySQL is not installed'
ask() { "$client" --no-defaults --socket=/tmp/socket --user=root --default-character-set=utf8mb4 --batch --skip-column-names "$@"; }

fail() {
  grep -vE '\[(Note|Warning|System)\]' "$log" >/tmp/errors
  log=/tmp/errors
  explain "$DAMAGE" "$OBSTACLES"
}

"$daemon" --no-defaults --datadir="$1" --socket=/tmp/socket --pid-file=/tmp/pid --tmpdir=/tmp --secure-file-priv=/tmp \
  --skip-networking --skip-grant-tables --skip-log-bin --loose-skip-slave-start --loose-mysqlx=OFF \
  --performance-schema=OFF --innodb-buffer-pool-size=64M --innodb-use-native-aio=0 >>"$log" 2>&1 &
server=$!
until_ready ask --execute='SELECT 1' || fail
ask --raw >/tmp/checks 2>>"$log" <<'SQL' || fail
SELECT CONCAT('CHECK TABLE `', REPLACE(table_schema, '`', '``'), '`.`', REPLACE(table_name, '`', '``'), '`;')
FROM information_schema.tables
WHERE table_type NOT LIKE '%VIEW' AND table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema');
SQL
ask </tmp/checks >/tmp/results 2>>"$log" || fail
# These lines name the table, so they say more than the server's log.
if grep -iE '[[:space:]]check[[:space:]]error[[:space:]]' /tmp/results >/tmp/faults; then
  cat "$log" >>/tmp/faults
  log=/tmp/faults
  fail
fi
verdict passed "checked $(counted "$(grep -c '^CHECK' /tmp/checks)" table)"
