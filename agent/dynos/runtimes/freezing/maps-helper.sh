# shellcheck shell=bash
# Exits when the agent does, or has asked nothing for ten minutes. It prints only the plain start of each path, because
# dynos choose the names.
cd /proc || exit
while read -r -t 600 what id pids; do
  [ -n "$pids" ] || pids=$(grep -lsF "$id" [0-9]*/cgroup)
  if [ "$what" = fdinfo ]; then
    for pid in $pids; do grep -rhsE '^(flags|ino):' "${pid%/*}/fdinfo"; done
    echo end
    continue
  fi
  files=
  for pid in $pids; do
    pid=${pid%/*}
    if read -r _ <"$pid/maps"; then files+=" $pid/maps"; else files+=" $pid/task/*/maps"; fi
  done
  # shellcheck disable=SC2086 # $files is a list of patterns.
  grep -aho '^[^ ]* .w.s [ -~]\{0,80\}' /dev/null $files 2>&1
  echo end
done
