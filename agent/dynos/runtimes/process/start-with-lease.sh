# shellcheck shell=bash
# Arguments: the lease's file, the texts of guard-lease.sh and sleeping-guard.pl, and the command.
# The guard leaves the dyno's session and process tree, so that the dyno neither waits for it nor counts it.
LEASE=$1 UPTIME=/proc/uptime
. ../lib/lease-guard.sh
holds || { echo 'its lease has ended'; exit 1; }
setsid --fork /bin/bash -c "$2" kith-lease "$1" $$ "$3" </dev/null >/dev/null 2>&1 || exit
shift 3
exec "$@"
