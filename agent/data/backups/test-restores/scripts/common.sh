# shellcheck shell=sh
# Starts each script that opens a database. $1 is the database's absolute path in a restored copy. Apps' images may have
# only BusyBox. A script ends with one verdict, and the end of its sandbox kills the server.
set -u
umask 077
export LC_ALL=C
PATH=$PATH:/usr/local/sbin:/usr/sbin
log=/tmp/log
server=''
: >"$log"

# verdict passed|failed|untried|absent TEXT
verdict() {
  printf '%s\nkith-verdict %s %s\n' "${KITH_MARK-}" "$1" "$2"
  exit 0
}

# Prints the first of these programs that exists.
program() {
  for name; do command -v "$name" && return; done
  return 1
}

counted() {
  if [ "$1" = 1 ]; then echo "1 $2"; else echo "$1 ${2}s"; fi
}

is_running() { kill -0 "$server" 2>/dev/null; }

# Repeats a command until it succeeds. Fails if the server exits first.
until_ready() {
  until "$@" >/dev/null 2>&1; do
    is_running || return 1
    sleep 1
  done
}

first_line() { grep -iE "$1" "$log" | head -n 1 | cut -c 1-400 | grep .; }

# explain DAMAGE OBSTACLES: the servers tell these apart only in words. An unknown error is never called damage.
explain() {
  if [ -n "$server" ] && ! is_running; then
    wait "$server"
    [ $? != 137 ] || verdict untried 'the server ran out of memory'
  fi
  line=$(first_line "out of memory|cannot allocate|signal 9|no space left|quota exceeded|$2") && verdict untried "$line"
  line=$(first_line "$1") && verdict failed "$line"
  verdict untried "$(first_line 'error|fatal|panic' || tail -n 1 "$log" | cut -c 1-400)"
}
