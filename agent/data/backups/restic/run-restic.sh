# shellcheck shell=sh
# Kills restic once stdin closes, so that it never outlives the agent. Data for restic comes on descriptor 4.
exec 3<&0
(read -r _ <&3; kill -KILL -$$) >/dev/null 2>&1 &
case " $* " in *' --stdin '*) exec restic "$@" <&4 3<&- 4<&- ;; esac
exec restic "$@" </dev/null 3<&-
