# shellcheck shell=sh
# Kills marked processes once stdin closes. The kernel closes the pipe no matter how the keeper dies.
cat >/dev/null
for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16; do
  # shellcheck disable=SC2013 # These paths have no spaces.
  for file in $(grep -lsaF "$1" /proc/[0-9]*/environ); do
    pid=${file#/proc/}
    kill -KILL "${pid%/environ}" 2>/dev/null
  done
done
