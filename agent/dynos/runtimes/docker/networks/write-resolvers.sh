# shellcheck shell=sh
# Rewrites the resolv.conf of running containers, in place because it is mounted. A file stays as it is if its dyno has
# chosen other name servers, as a VPN does. Arguments, for each container: the file, the servers that Docker wrote into
# it or `any`, and the new text.
set -eu
PATH=/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin
status=0
while [ $# != 0 ]; do
  file=$1 original=$2 text=$3; shift 3
  [ -f "$file" ] || { echo "cannot find $file" >&2; status=1; continue; }
  [ -w "$file" ] || continue
  old=$(head -c 8192 "$file")
  servers=$(printf '%s\n' "$old" | awk '$1 == "nameserver" { printf " %s", $2 }')
  if [ "$original" = any ] || [ "$servers" = " $original" ] || printf '%s\n' "$old" | grep -qxF "@CHOSEN@$servers"; then
    # A lookup must never find the file empty.
    printf %s "$text" 1<>"$file"
    truncate -s "$(printf %s "$text" | wc -c)" "$file"
  fi
done
exit $status
