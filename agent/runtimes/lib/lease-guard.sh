# shellcheck shell=bash
# Bash functions that watch a dyno's lease. They need neither the agent, the keeper nor Docker, and do not fork
# while they wait. $LEASE is `DynoSpec.leaseFile`, and $UPTIME the host's /proc/uptime.
#
# `holds` accepts a later end only before the earlier one has passed, so a host that wakes from suspension cannot
# revive a lease. `outlast PID` returns when the lease or the process ends.
read -r END _ <"$LEASE"
holds() {
  local next again now
  read -r next again <"$LEASE"
  read -r now _ <"$UPTIME" && (( 10#${now/./}0 < END )) || return 1
  if [ -n "$next" ] && [ "$next" = "$again" ]; then END=$next; fi
}
outlast() {
  exec 9<> <(:)
  while holds && kill -0 "$1"; do read -r -t 0.2 -u 9; done
}
