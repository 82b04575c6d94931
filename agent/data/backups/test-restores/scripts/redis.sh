# shellcheck shell=sh
# Loads a snapshot or append-only files, and counts the keys.
. ./common.sh

fail() {
  explain "wrong (signature|rdb checksum)|crc error|bad (file|data) format|short read|unexpected e|corrupt|internal error in rdb|invalid aof|doesn't exist|unrecoverable" \
    "can't handle rdb format|unknown command|module (data|type)|configured to handle more"
}

daemon=$(program redis-server valkey-server) || verdict absent 'neither Redis nor Valkey is installed'
client=$(program redis-cli valkey-cli) || verdict absent 'the client of Redis is not installed'
ask() { "$client" -s /tmp/socket "$@"; }
# shellcheck disable=SC2317 # until_ready calls it.
has_loaded() { [ "$(ask PING)" = PONG ]; }

data=$1
case $data in
  *.rdb) set -- --dir "${data%/*}" ;;
  *.aof) set -- --dir "${data%/*}" --appendonly yes ;;
  *) set -- --dir "${data%/*}" --appendonly yes --appenddirname "${data##*/}" ;;
esac
"$daemon" "$@" --port 0 --unixsocket /tmp/socket --save '' --auto-aof-rewrite-percentage 0 --databases 256 >>"$log" 2>&1 &
server=$!
until_ready has_loaded || fail
ask INFO keyspace >/tmp/info 2>>"$log" || fail
sum=$(sed -n 's/^db[0-9]*:keys=\([0-9]*\).*/\1 +/p' /tmp/info)0
# shellcheck disable=SC2004 # The variable holds an expression.
verdict passed "loaded $(counted $(($sum)) key)"
