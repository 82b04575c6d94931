#!/bin/bash
set -eu
options=(--no-defaults --user=mysql --datadir=/var/lib/mysql --skip-name-resolve)
chown mysql: /var/lib/mysql
if [ ! -d /var/lib/mysql/mysql ]; then
  cat >/tmp/first.sql <<SQL
CREATE DATABASE $MYSQL_DATABASE;
CREATE USER $MYSQL_USER IDENTIFIED BY '$MYSQL_PASSWORD';
GRANT ALL ON $MYSQL_DATABASE.* TO $MYSQL_USER;
CREATE USER root IDENTIFIED BY '$MYSQL_ROOT_PASSWORD';
GRANT ALL ON *.* TO root WITH GRANT OPTION;
ALTER USER root@localhost IDENTIFIED BY '$MYSQL_ROOT_PASSWORD';
SQL
  mysqld "${options[@]}" --initialize-insecure --init-file=/tmp/first.sql
fi
exec mysqld "${options[@]}"
