# shellcheck shell=bash
# The agent sends the script, because the server's own may be older. The mark saves the next agent a second copy.
set -e
exec 2>&1
cd "$HOME/data"
umask 077
exec 8<redis
flock 8
if ! grep -qsxF "$STAMP" redis/kept; then
  trap 'rm -rf redis-keeping' EXIT
  rm -rf redis-keeping
  mkdir redis-keeping
  cp -R --reflink=auto redis/appendonlydir redis/users.acl redis-keeping
  find redis-keeping -exec sync {} +
  mv -T redis-keeping "redis-kept-$(date -u +%Y%m%dT%H%M%S)"
  sync .
  echo "$STAMP" >redis/kept
fi
echo kept
