# shellcheck shell=sh
# The shell joins the cgroups before it execs the command, so the command never runs outside them.
while [ "$1" != -- ]; do
  echo 0 >"$1" || exit 1
  shift
done
shift
exec "$@"
