# shellcheck shell=sh
# Runs the host's dockerd as the main program of a container, until the input ends. Arguments: more options for it.
# Never run this in the host's network, where it would change the bridge of the host's Engine.
set -eu
exec 2>&1 3<&0
[ $$ = 1 ] || { echo "this script must be the main process of a container"; exit 1; }
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin
for program in dockerd containerd runc; do
  command -v $program >/dev/null || { echo "$program is not installed under /usr"; exit 1; }
done

mkdir -p /etc/docker /run/bin
for name in ssl pki ca-certificates docker/certs.d; do
  rm -rf "/etc/${name:?}"
  [ ! -e "/host/etc/$name" ] || ln -s "/host/etc/$name" "/etc/$name"
done
# Before Docker 28, the containerd store loses an uploaded context.
echo '{"features": {"containerd-snapshotter": false}}' >/etc/docker/daemon.json

# These show only the container's own cgroups and network. The host's other kernel settings stay read-only.
while read -r _ path type _; do
  case $type in cgroup | cgroup2) mount -o remount,bind,rw "$path" ;; esac
done </proc/self/mounts
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,rw /proc/sys/net
# In cgroup v2, a group that has processes cannot pass controllers on to the groups of the steps.
if [ -f /sys/fs/cgroup/cgroup.controllers ]; then
  mkdir /sys/fs/cgroup/engine
  echo $$ >/sys/fs/cgroup/engine/cgroup.procs
fi
# The Engine gives the steps Docker's AppArmor profile only if it sees this file system.
mount -t securityfs none /sys/kernel/security 2>/dev/null || true

# Older Engines replace this container's name server with Google's, because it has a loopback address.
cat >/run/bin/runc <<END
#!/bin/sh
file=/var/lib/docker/buildkit/executor/resolv.conf
[ ! -f \$file ] || cmp -s /etc/resolv.conf \$file || cat /etc/resolv.conf >\$file
exec $(command -v runc) "\$@"
END
chmod +x /run/bin/runc

# Steps use this container's network. The bridge leads nowhere, and only lets the image of a `syntax` line start.
PATH=/run/bin:$PATH dockerd --host unix:///kith/docker.sock --pidfile /run/docker.pid --exec-root /run/docker \
  --storage-driver overlay2 --exec-opt native.cgroupdriver=cgroupfs --log-level error \
  --bip 192.0.0.249/29 --iptables=false --ip6tables=false --ip-masq=false --ip-forward=false "$@" &
engine=$!
{
  cat <&3 >/dev/null
  kill $engine
  sleep @STOP_SECONDS@
  kill -KILL $engine
} &
wait $engine
