#!/bin/bash
set -eu
options=(--no-defaults --user=mysql --datadir=/var/lib/mysql --socket=/run/mysqld/mysqld.sock)
chown mysql: /var/lib/mysql
if [ ! -d /var/lib/mysql/mysql ]; then
  mariadb-install-db "${options[@]}" --skip-test-db --skip-name-resolve
  cat >/tmp/first.sql <<SQL
CREATE DATABASE $MARIADB_DATABASE;
GRANT ALL ON $MARIADB_DATABASE.* TO $MARIADB_USER IDENTIFIED BY '${MARIADB_PASSWORD:-$(cat "$MARIADB_PASSWORD_FILE")}';
CREATE OR REPLACE USER root@'127.0.0.1' IDENTIFIED BY '${MARIADB_ROOT_PASSWORD:-$SRANDOM$SRANDOM}';
GRANT ALL ON *.* TO root@'127.0.0.1' WITH GRANT OPTION;
ALTER USER root@localhost IDENTIFIED BY '${MARIADB_ROOT_PASSWORD:-$SRANDOM$SRANDOM}';
SQL
  options+=(--init-file=/tmp/first.sql)
fi
exec mariadbd "${options[@]}" --skip-name-resolve
