# shellcheck shell=sh
# `stat -f` makes autofs mount the folder and reaches a network server, but needs no right to read the folder. A dyno may
# have chosen a link's target, so that must not add lines.
if error=$(stat -f "$2" 2>&1 >/dev/null); then stat -c "inode %i" "$2"; else echo "error $error"; fi
real=$(readlink -f "$2") || real=$(dirname "$2x")
case $real in *[[:cntrl:]]*) real=/ ;; esac
printf 'real %s\n' "$real"
[ "$1" = list ] && first=$(find "$2" -mindepth 1 -maxdepth 1 -print -quit) && [ -z "$first" ] && echo empty
related() {
  REAL=$real/ awk -v key="$1" -v field="$2" '$1 !~ /^#/ {
    point = $field; gsub(/\\040/, " ", point); sub(/\/+$/, "", point); point = point "/"
    if (index(ENVIRON["REAL"], point) == 1 || index(point, ENVIRON["REAL"]) == 1) print key, $0
  }' "$3"
}
related fstab 2 /etc/fstab
related mount 5 /proc/self/mountinfo
