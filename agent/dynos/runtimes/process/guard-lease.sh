# shellcheck shell=bash
# Kills a dyno when its lease ends. Arguments: the lease's file, the dyno's pid and the text of sleeping-guard.pl.
# Bubblewrap takes its namespace with it. Without one, the keeper kills processes that have left the group.
trap '' TERM HUP INT
for fd in /proc/self/fd/*; do
  fd=${fd##*/}
  [ "$fd" -gt 2 ] && eval "exec $fd>&-"
done
LEASE=$1 UPTIME=/proc/uptime
. ../lib/lease-guard.sh
hand_over "$3" "$2"
outlast "$2"
kill -0 "$2" && kill -KILL -- "-$2" "$2"
