# shellcheck shell=bash
# A dyno's entry script. Like Heroku and the process runtime, it sets config vars, sources `.profile.d/*.sh` and
# `.profile`, then runs the command in a separate `bash -c`.
#
# Config vars and command come from a file, which keeps them out of the wrapper's argv and `docker inspect`. An exec
# command passes its own in KITH_EXEC. stderr is merged into stdout to preserve line order, unless the client wants
# them separate.
#
# Arguments: terminal rows and columns (or 0), `exec` to replace the wrapper with the command, and `split` to keep
# stderr separate.
KITH_MORE=$KITH_EXEC
unset KITH_EXEC
exec 4<@LAUNCH_PATH@
while IFS= read -r -d '' <&4; do export "${REPLY?}" 2>/dev/null; done
KITH_COMMAND=$REPLY
if [ -n "$KITH_MORE" ]; then
  exec 4< <(base64 -d <<<"$KITH_MORE")
  while IFS= read -r -d '' <&4; do export "${REPLY?}" 2>/dev/null; done
  KITH_COMMAND=$REPLY
fi
exec 4<&-
[ "$4" = split ] || exec 2>&1
[ "$1" = 0 ] || stty rows "$1" cols "$2" 2>/dev/null
cd "$HOME" || exit
for KITH_FILE in "$HOME"/.profile.d/*.sh "$HOME"/.profile; do
  [ -f "$KITH_FILE" ] && . "$KITH_FILE"
done
unset KITH_FILE KITH_MORE OLDPWD
[ "$3" = exec ] && exec "$BASH" -c "$KITH_COMMAND"
. ../lib/run-to-the-end.sh
