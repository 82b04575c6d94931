# shellcheck shell=sh
# Runs the script $1 with the other arguments, and ends once stdin closes, so that it never outlives the agent.
exec 3<&0
(read -r _ <&3; kill -KILL $$) >/dev/null 2>&1 &
echo @SCORE@ 2>/dev/null >/proc/self/oom_score_adj
script=$1
shift
exec /bin/sh -c "$script" sh "$@" </dev/null 3<&-
