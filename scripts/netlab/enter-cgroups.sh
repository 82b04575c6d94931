# shellcheck shell=sh
# Runs a command in a new mount namespace, in which one lab host's cgroups are the top ones.
# Arguments: the host's folder, pairs of a cgroup and its tree's mount point, `--`, and the command.
set -e
folder=$1
shift
# A sandbox may mount /proc only while some copy of it has no file covered.
mount -t proc proc "$folder/proc"
mount --bind "$folder/meminfo" /proc/meminfo
while [ "$1" != -- ]; do
  for kind in cpu io memory; do
    [ ! -e "$1/$kind.pressure" ] || mount --bind "$1/$kind.pressure" "/proc/pressure/$kind"
  done
  mount --bind "$1" "$2"
  shift 2
done
shift
mount --make-rshared /
exec "$@"
