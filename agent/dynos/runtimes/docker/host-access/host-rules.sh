# shellcheck shell=sh
# Replaces this peer's exceptions in the bridge's firewall, atomically. Each uses `-g` to an empty chain, so the packet
# continues in INPUT, where the host's own rules decide. The chain's name also marks the rule as this peer's.
# They go just before the final DROP. Further up, they would let the host block replies, DNS and internal ports.
# Arguments: the bridge, that chain, and for each family the program and the matches as lines.
set -eu
PATH=/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin
in=KITH-IN-$1 chain=$2; shift 2
while [ $# != 0 ]; do
  ipt=$1 matches=$2; shift 2
  [ -n "$matches" ] || $ipt -w 10 -n -L "$chain" >/dev/null 2>&1 || continue
  before=$($ipt -w 10 -S "$in")
  {
    printf '*filter\n:%s - [0:0]\n' "$chain"
    echo "$before" | sed -n "/ -g $chain\$/s/^-A/-D/p"
    if [ -n "$matches" ]; then
      echo "$before" | sed -n "/^-A $in -j DROP\$/s/^-A/-D/p"
      echo "$matches" | sed "s/.*/-A $in & -g $chain/"
      echo "-A $in -j DROP"
    else echo "-X $chain"
    fi
    echo COMMIT
  } | "$ipt-restore" -w 10 --noflush
done
