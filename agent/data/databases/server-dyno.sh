# shellcheck shell=bash
# Runs a program from the PostgreSQL version that created the data, as `services/postgresql/start` does. Its stderr is
# held in a file until it exits.
. ./end-mark.sh
major=$(cat "$HOME/data/postgresql/PG_VERSION" 2>/dev/null)
PATH=/usr/lib/postgresql/$major/bin:/usr/pgsql-$major/bin:$HOME/data/upgrade/usr/lib/postgresql/$major/bin:/usr/local/pgsql/bin:$PATH
# Encryption would only slow down dumps and backups, which do not leave this host.
export PGSSLMODE=${PGSSLMODE:-disable}
said=$(mktemp) || exit
"$@" 2>"$said"
status=$?
[ $status = 0 ] || { printf '%s' "$KITH_MARK"; head --bytes=@SAID_LENGTH_MAX@ "$said"; }
rm -f "$said"
exit $status
