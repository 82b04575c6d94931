# shellcheck shell=sh
# Kills restic once stdin closes, so that it never outlives the agent.
exec 3<&0
(read -r _ <&3; kill -KILL -$$) >/dev/null 2>&1 &
echo @UNRESERVED_SCORE@ 2>/dev/null >/proc/self/oom_score_adj
exec nice restic "$@" </dev/null 3<&-
