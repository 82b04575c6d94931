# shellcheck shell=bash
# Arguments: the text of sleeping-guard.pl, and perhaps the file with the id of the container to kill.
LEASE=@LEASE@ UPTIME=/proc/uptime
. ../../lib/lease-guard.sh
hand_over "$1" 0 "$2"
UPTIME_AHEAD=$KERNEL_AHEAD
outlast $$
