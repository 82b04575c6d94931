# shellcheck shell=sh
# Kills restic once stdin closes, so that it never outlives the agent. Data for restic comes on descriptor 4.
exec 3<&0
(read -r _ <&3; kill -KILL -$$) >/dev/null 2>&1 &
# The agent would hang with a share if it entered the folder before the start of this script.
[ -z "$KITH_FOLDER" ] || cd -P "$KITH_FOLDER" || exit
# See `rawArgument`. The dot keeps a final newline.
case " $* " in *' %b'*)
  for word; do
    shift
    case $word in %b*) word=$(printf '%b.' "${word#??}"); word=${word%.} ;; esac
    set -- "$@" "$word"
  done ;;
esac
case " $* " in *' --stdin '*) exec "$@" <&4 3<&- 4<&- ;; esac
exec "$@" </dev/null 3<&-
