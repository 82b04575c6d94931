# shellcheck shell=bash
# Part of a dyno's profile. Rails takes its adapter from the URL's scheme, and knows "mysql" only since version 7.2.
case ${DATABASE_URL:-} in mysql://*) export DATABASE_URL="$KITH_MYSQL_ADAPTER://${DATABASE_URL#mysql://}" ;; esac
unset KITH_MYSQL_ADAPTER
