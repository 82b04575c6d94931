#!/bin/sh
# Written by `kith service:install`. Restarts the agent whenever it exits.

# systemd delegates only cgroup v2 to users other than root. This step runs as root and delegates cgroup v1.
if [ "$1" = delegate ]; then
  grep -E '^[0-9]+:(memory|pids|cpu|cpuacct|cpu,cpuacct):.*/kith.service$' /proc/self/cgroup |
    while IFS=: read -r _ tree group; do chown @SERVICE_USER@ "/sys/fs/cgroup/$tree$group"; done
  exit 0
fi

# In cgroup v2, only a cgroup without processes can limit its children.
group=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
[ -w "$group/cgroup.subtree_control" ] && mkdir -p "$group/kith-peer" && echo $$ >"$group/kith-peer/cgroup.procs"

agent='' stopping='' pause=0
trap 'kill -HUP $agent 2>/dev/null' HUP
trap 'stopping=yes; kill -TERM $agent 2>/dev/null' TERM INT
while [ -z "$stopping" ]; do
  IFS=. read -r began _ </proc/uptime
  @LAUNCHER@ agent &
  agent=$!
  # A signal interrupts the wait.
  while wait $agent; status=$?; kill -0 $agent 2>/dev/null; do :; done
  agent=
  [ $status != 1 ] || : >@FAILED_MARK@
  # Wait up to 5 s between attempts while the agent keeps failing.
  IFS=. read -r now _ </proc/uptime
  if [ $status = 0 ] || [ $((now - began)) -gt 60 ]; then pause=0; else pause=$((pause + (pause < 5))); fi
  [ -n "$stopping" ] || sleep $pause
done
