# shellcheck shell=sh
# Recovers a data directory, or loads a dump into a new one. Then reads every row.
. ./postgresql-server.sh

[ -d "$1" ] || pg_restore --single-transaction --no-owner --no-privileges --no-tablespaces --dbname=postgres "$1" >>"$log" 2>&1 || fail
# No conversion: a database may have a client_encoding that lacks some of its characters.
tables=$({ pg_dumpall --encoding=SQL_ASCII 2>>"$log" && : >/tmp/read; } | LC_ALL=C grep -ac '^COPY .* FROM stdin;$')
[ -e /tmp/read ] || fail
verdict passed "read every row of $(counted "$tables" table)"
