# shellcheck shell=bash
# Archives a path under its basename, as the dyno's user. `/app` and relative paths resolve to the dyno's home.
missing=@MISSING@
case $KITH_COPY_PATH in
  /app) KITH_COPY_PATH=$HOME ;;
  /app/*) KITH_COPY_PATH=$HOME/${KITH_COPY_PATH#/app/} ;;
  /*) ;;
  *) KITH_COPY_PATH=$HOME/$KITH_COPY_PATH ;;
esac
[ -e "$KITH_COPY_PATH" ] || [ -L "$KITH_COPY_PATH" ] || exit "$missing"
# The folder above home may be closed to the dyno.
[ "$KITH_COPY_PATH" -ef "$HOME" ] && [ ! -L "$KITH_COPY_PATH" ] && exec tar -c -C "$HOME" --transform='s,^\.,app,S' . 2>/dev/null
exec tar -c -C "$(dirname -- "$KITH_COPY_PATH")" -- "$(basename -- "$KITH_COPY_PATH")" 2>/dev/null
