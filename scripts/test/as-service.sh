#!/bin/sh
# A launcher that starts agents with the rights of the installed service. Other commands keep the caller's rights.
set -eu
launcher=${0%/*}/dist/cli/kith
[ "$1 ${2:-}" = 'agent --data' ] || exec "$launcher" "$@"
[ -n "${HAS_OWN_MOUNTS:-}" ] || HAS_OWN_MOUNTS=1 exec unshare --mount --propagation slave "$0" "$@"

# Every Debian has this user, so the host needs no new one.
user=daemon
data=$3
cluster=${data%/*}
chmod 755 "$cluster"
chown "$user:" "$data"

# As with PrivateTmp, Docker cannot see the agent's temporary files. As with ProtectSystem, the system is read-only.
mount --bind "$cluster" "$cluster"
mount -t tmpfs tmp /var/tmp
mount -o remount,bind,ro /

cd /
exec setpriv --reuid=$user --regid=$user --groups=@GROUPS@ --no-new-privs \
  --inh-caps=@AMBIENT@ --ambient-caps=@AMBIENT@ --bounding-set=@BOUNDING@ \
  env -i "HOME=$data" USER=$user TMPDIR=/var/tmp PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin \
  "DOCKER_HOST=$DOCKER_HOST" "$launcher" "$@"
