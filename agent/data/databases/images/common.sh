# shellcheck shell=sh
# Starts each script for the dyno of an image's server. Its arguments: the port, a database or '', a task, and the task's own.
# The login comes from the dyno's own vars and files, as in src/lib/databases/image-servers.ts.
# shellcheck disable=SC2034 # The script that follows uses them.
port=$1 database=$2 task=$3
shift 3
. ../end-mark.sh

# Prints the first of these vars that is set, also as NAME_FILE.
setting() {
  for name; do
    value='' file=''
    eval "value=\${$name-} file=\${${name}_FILE-}"
    [ -z "$value" ] || { printf %s "$value" && return; }
    [ -z "$file" ] || { cat "$file" 2>/dev/null && return; }
  done
  return 1
}

# Holds back stderr, and prints it after a failure. The dyno may have no writable folder.
reporting() {
  { said=$("$@" 2>&1 >&7); } 7>&1 && return
  printf %s "$KITH_MARK"
  printf %s "$said" | grep -vE '^WARNING|unknown variable .loose' | head -c @SAID_LENGTH_MAX@
  exit 1
}
