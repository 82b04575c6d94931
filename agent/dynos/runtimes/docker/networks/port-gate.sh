# shellcheck shell=sh
# Opens this peer's ports in the bridge's firewall (firewall.ts). Each peer has its own chains, because peers that share
# an Engine also share the bridge. A chain is replaced atomically, and removed if it has no rules. Arguments: the
# bridge, and for each chain the program, its name, the match that leads to it, and its rules as lines.
set -eu
PATH=/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin
in=KITH-IN-$1; shift
# shellcheck disable=SC2086 # $jump has several words.
while [ $# != 0 ]; do
  ipt=$1 chain=$2 jump="$3 -j $2" rules=$4; shift 4
  if [ -n "$rules" ]; then
    printf '*filter\n:%s - [0:0]\n%s\nCOMMIT\n' "$chain" "$rules" | $ipt-restore -w 10 --noflush
    $ipt -w 10 -C "$in" $jump 2>/dev/null || $ipt -w 10 -I "$in" 1 $jump
  elif $ipt -w 10 -n -L "$chain" >/dev/null 2>&1; then
    while $ipt -w 10 -D "$in" $jump 2>/dev/null; do :; done
    $ipt -w 10 -F "$chain"
    $ipt -w 10 -X "$chain"
  fi
done
