# shellcheck shell=sh
# Replaces this peer's exceptions in the bridge's firewall, atomically. Each uses `-g` to an empty chain, so the packet
# continues in INPUT, where the host's own rules decide. The chain's name also marks the rule as this peer's.
# They go just before the final DROP. Further up, they would let the host block replies, DNS and internal ports.
# Blocked addresses can only answer other computers. Connections that they have already opened end too.
# Arguments: the bridge, that chain, the chain that blocks, and for each family the program, the matches as lines, and
# the blocked addresses as lines.
set -eu
PATH=/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin
bridge=$1 in=KITH-IN-$1 out=KITH-OUT-$1 chain=$2 cut=$3; shift 3
block() {
  before=$($ipt -w 10 -S "$out")
  {
    printf '*filter\n:%s - [0:0]\n' "$cut"
    echo "$before" | sed -n "/ -j $cut\$/s/^-A/-D/p"
    if [ -n "$blocked" ]; then
      echo "-A $cut -o $bridge -j RETURN"
      echo "-A $cut -m conntrack --ctstate ESTABLISHED,RELATED --ctdir REPLY -j RETURN"
      echo "-A $cut -p tcp -j REJECT --reject-with tcp-reset"
      echo "-A $cut -j REJECT"
      echo "$blocked" | sed "s/.*/-I $out -s & -j $cut/"
    else echo "-X $cut"
    fi
    echo COMMIT
  } | "$ipt-restore" -w 10 --noflush
}
while [ $# != 0 ]; do
  ipt=$1 matches=$2 blocked=$3; shift 3
  if [ -n "$blocked" ] || $ipt -w 10 -n -L "$cut" >/dev/null 2>&1; then block; fi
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
