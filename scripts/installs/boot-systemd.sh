# shellcheck shell=sh
for tree in $(findmnt -lno TARGET -t cgroup,cgroup2); do mount -o remount,bind,rw "$tree"; done
grep -qw "$(hostname)" /etc/hosts || echo 127.0.1.1 "$(hostname)" >>/etc/hosts
mount --make-rshared /
exec /lib/systemd/systemd
