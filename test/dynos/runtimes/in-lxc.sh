# shellcheck shell=bash
# Runs a command with the /proc/uptime of an LXC container, and in a time namespace. Needs new pid and mount namespaces.
set -e
mount -t tmpfs none /run
mkdir /run/served
lxcfs -f /run/served >&2 &
until [ -e /run/served/proc/uptime ]; do kill -0 $!; sleep 0.1; done
unshare --mount --time --boottime 50000 --fork sh -c 'mount --bind /run/served/proc/uptime /proc/uptime && exec "$@"' sh "$@"
