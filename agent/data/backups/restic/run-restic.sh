# shellcheck shell=sh
# Kills restic once stdin closes, so that it never outlives the agent.
exec 3<&0
(read -r _ <&3; kill -KILL -$$) >/dev/null 2>&1 &
exec restic "$@" </dev/null 3<&-
