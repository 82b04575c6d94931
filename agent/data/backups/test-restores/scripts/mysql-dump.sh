# shellcheck shell=sh
# Loads an add-on's dump into a new MariaDB server, and checks every table.
. ./common.sh

OBSTACLES='unknown collation|unknown character set|unknown storage engine|is full|gone away|lost connection|t connect'

# The slug of Kith's server may have MariaDB.
if [ -f /app/.profile.d/000_apt.sh ]; then
  HOME=/app
  set +u
  # shellcheck source=/dev/null
  . "$HOME/.profile.d/000_apt.sh"
  set -u
  HOME=/tmp
fi
daemon=$(program mariadbd) || verdict absent 'MariaDB is not installed'
base=${daemon%/*/*}
ask() {
  "$base/bin/mariadb" --no-defaults --socket=/tmp/socket --user=root --default-character-set=utf8mb4 --batch --skip-column-names \
    --binary-mode --max-allowed-packet=1G --loose-skip-print-query-on-error "$@"
}

fail() {
  # The text of an error can quote rows.
  grep -viE '\[(note|warning)\]|^warning' "$log" | sed -E "/^ERROR [0-9]+ .* at line/s/(near|entry|value:?) '.*/\1 .../" >/tmp/errors
  log=/tmp/errors
  explain '^ERROR [0-9]+ .* at line|check.error' "$OBSTACLES"
}

tail -c 100 "$1" | grep -q '^-- Dump completed by Kith' || verdict failed 'the dump is cut off'
cat >/tmp/conf <<CONF
[mariadbd]
basedir=$base
datadir=/tmp/data
socket=/tmp/socket
pid-file=/tmp/pid
tmpdir=/tmp
skip-networking
character-set-server=utf8mb4
max-allowed-packet=1G
innodb-buffer-pool-size=64M
innodb-log-file-size=32M
innodb-flush-log-at-trx-commit=0
innodb-doublewrite=0
innodb-use-native-aio=0
CONF
# Without --force, it wants to look up the name of the host.
"$base/bin/mariadb-install-db" --defaults-file=/tmp/conf --basedir="$base" --force --skip-test-db --skip-name-resolve \
  --auth-root-authentication-method=normal >>"$log" 2>&1 || fail
: >"$log"
"$daemon" --defaults-file=/tmp/conf >>"$log" 2>&1 &
server=$!
until_ready ask --execute='CREATE DATABASE IF NOT EXISTS proof' || fail
ask proof <"$1" >/dev/null 2>>"$log" || fail
ask --raw >/tmp/checks 2>>"$log" <<'SQL' || fail
SELECT CONCAT('CHECK TABLE `', REPLACE(table_name, '`', '``'), '`;') FROM information_schema.tables
WHERE table_schema = 'proof' AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED');
SQL
ask proof </tmp/checks >/tmp/results 2>>"$log" || fail
if grep -iE '[[:space:]]check[[:space:]]error[[:space:]]' /tmp/results >>"$log"; then fail; fi
verdict passed "loaded and checked $(counted "$(grep -c '^CHECK' /tmp/checks)" table)"
