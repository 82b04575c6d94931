# shellcheck shell=bash
# Bash functions that watch a dyno's lease. They need neither the agent, the keeper nor Docker, and do not fork
# while they wait. $LEASE is `DynoSpec.leaseFile`, and $UPTIME is /proc/uptime.
#
# `holds` accepts a later end only before the earlier one has passed, so a host that wakes from suspension cannot
# revive a lease. `outlast PID` returns when the lease or the process ends. It looks every 0.2 s near the end, and
# on a host that can be suspended, whose clock may jump past the end. Otherwise, or without an end, once a second is enough.
read -r END _ <"$LEASE"
# How many ms this process's CLOCK_BOOTTIME is ahead of the lease's times; see agent/peer/lease-clock.ts.
KERNEL_AHEAD=0
for kith_file in "$LEASE" /proc/self/timens_offsets; do
  [ -r "$kith_file" ] || continue
  while read -r kith_name kith_amount kith_ns; do
    case $kith_name in
      origin) (( KERNEL_AHEAD += kith_amount )) ;;
      boottime) (( KERNEL_AHEAD += kith_amount * 1000 + kith_ns / 1000000 )) ;;
    esac
  done <"$kith_file"
done
# Bash can read that clock only through $UPTIME. Outside a container, that file shows the lease's times.
UPTIME_AHEAD=0
holds() {
  local next again
  read -r next again <"$LEASE"
  read -r kith_now _ <"$UPTIME" && (( (kith_now = 10#${kith_now/./}0 - UPTIME_AHEAD) < END )) || return 1
  if [ -n "$next" ] && [ "$next" = "$again" ]; then END=$next; fi
}
outlast() {
  local states='' rest=0.2
  if [ -r /sys/power/state ]; then read -r states </sys/power/state || true; elif [ -e /sys/power ]; then states=unknown; fi
  [ -n "$states" ] || [ ! -d /sys/kernel ] || rest=1
  exec 9<> <(:)
  while holds && kill -0 "$1"; do
    if (( END >= 2**62 )); then read -r -t 1 -u 9
    elif (( END - kith_now > 5000 )); then read -r -t $rest -u 9; else read -r -t 0.2 -u 9; fi
  done
}
# Becomes sleeping-guard.pl, or returns if that cannot run here. Arguments: its text, and its last arguments.
hand_over() {
  [[ $HOSTTYPE == x86_64 || $HOSTTYPE == aarch64 ]] || return 0
  LC_ALL=C /usr/bin/perl -e 'exit(8 != length pack "p", 0)' 2>/dev/null || return 0
  shopt -s execfail
  LC_ALL=C exec /usr/bin/perl -e "$1" kith-lease "$HOSTTYPE" "$LEASE" "$KERNEL_AHEAD" "${@:2}"
}
