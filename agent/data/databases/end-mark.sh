# shellcheck shell=sh
# Docker closes a program's output two seconds after its exit, and reports success even if a slow reader lost the rest.
# So a script that succeeds prints a mark, and stays until its input ends. One that fails prints the mark and its error.
# See `follow` in server-dyno.ts.
trap '[ $? != 0 ] || { printf %s "$KITH_MARK"; cat >/dev/null; }' EXIT
