# shellcheck shell=bash
# The last part of a dyno's wrapper: runs $KITH_COMMAND and exits with its status.
#
# A dyno normally exits with its first process. On SIGTERM, however, commands such as `npm start` exit immediately
# while their children are still finishing. The wrapper then waits for the rest of its session, until the agent kills
# the dyno. `ps:exec` commands have separate sessions. The shell's stderr is discarded, or it would print a notice
# whenever a signal terminates the command.
unset KITH_STOPPING
trap KITH_STOPPING=yes TERM
exec 5>&2 2>/dev/null
"$BASH" -c "$KITH_COMMAND" 2>&5 5>&-
KITH_STATUS=$?
kith_is_busy() {
  local file line
  for file in /proc/[0-9]*/stat; do
    read -r line <"$file" || continue
    # shellcheck disable=SC2086 # One argument for each field.
    set -- ${line##*) }
    file=${file//[!0-9]/}
    [ "$4" = "$KITH_SESSION" ] && [ "$1" != Z ] && [ "$file" != 1 ] && [ "$file" != $$ ] && return 0
  done
  return 1
}
if [ -n "$KITH_STOPPING" ]; then
  read -r _ _ _ _ _ KITH_SESSION _ </proc/self/stat
  while kith_is_busy; do sleep 0.1; done
fi
exit "$KITH_STATUS"
