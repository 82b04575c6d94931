# shellcheck shell=sh
# A script that succeeds prints a mark, and stays until its input ends. One that fails prints the mark and its error.
# See marked-output.ts, and `follow` in server-dyno.ts.
trap '[ $? != 0 ] || { printf %s "$KITH_MARK"; cat >/dev/null; }' EXIT
