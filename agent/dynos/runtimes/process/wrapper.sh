# shellcheck shell=bash
# A dyno's entry script. Like Heroku, it sets config vars, sources `.profile.d/*.sh` and `.profile`, then runs the
# command in a separate `bash -c`.
#
# Config vars and command arrive on descriptor 4. That keeps them out of the wrapper's argv, and keeps variables such
# as LD_PRELOAD away from bubblewrap and setpriv, which may run as root. A byte on descriptor 3 signals that the
# wrapper has started. Higher descriptors are closed, because the keeper's terminals lack close-on-exec and no dyno may
# hold another's.
#
# Arguments: the process limit (or 0), `profiles` to source the profiles, `exec` to replace the wrapper with the
# command, and the score for kills.
for KITH_FD in /proc/self/fd/*; do
  KITH_FD=${KITH_FD##*/}
  [ "$KITH_FD" -gt 4 ] && eval "exec $KITH_FD>&-"
done
while IFS= read -r -d '' <&4; do export "${REPLY?}" 2>/dev/null; done
KITH_COMMAND=$REPLY
exec 4<&-
ulimit -c 0
ulimit -n 10000 2>/dev/null
[ "$1" = 0 ] || ulimit -u "$1" 2>/dev/null
{ printf %s "$4" >/proc/self/oom_score_adj; } 2>/dev/null
cd "$HOME" || exit
printf . >&3
exec 3>&-
if [ "$2" = profiles ]; then
  for KITH_FILE in "$HOME"/.profile.d/*.sh "$HOME"/.profile; do
    [ -f "$KITH_FILE" ] && . "$KITH_FILE"
  done
fi
unset KITH_FD KITH_FILE OLDPWD
[ "$3" = exec ] && exec "$BASH" -c "$KITH_COMMAND"
. ../lib/run-to-the-end.sh
