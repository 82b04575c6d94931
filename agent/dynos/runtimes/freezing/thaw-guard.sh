# shellcheck shell=bash
# Collects commands until the limit passes or the agent dies, then runs them in reverse. It repeats that while the
# agent lives, because a stalled agent may still take a step that it has announced.
trap '' TERM HUP INT PIPE
echo
wait=$1 all=
while :; do
  IFS= read -r -d '' -t "$wait" more
  status=$? wait=1 all+=$more
  set -f; IFS=$'\n'
  # shellcheck disable=SC2206 # One step for each line. A here-string could need the disk.
  steps=($all)
  for ((i = ${#steps[@]} - 1; i >= 0; i--)); do eval "${steps[i]}"; done
  ((status > 128)) || exit
done
