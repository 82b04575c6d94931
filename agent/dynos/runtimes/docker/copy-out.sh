# shellcheck shell=bash
# Runs `tar` inside the container as the dyno user. It sees the same files as the dyno, including /tmp, and symlinks
# cannot reach anything that the dyno cannot.
missing=@MISSING@
[ -e "$KITH_PATH" ] || [ -L "$KITH_PATH" ] || exit "$missing"
case $KITH_PATH in */) KITH_PATH=${KITH_PATH%/} ;; esac
cd -- "$(dirname -- "$KITH_PATH")" && exec tar -c --ignore-failed-read -f - -- "$(basename -- "$KITH_PATH")" 2>/dev/null
