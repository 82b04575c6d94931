# shellcheck shell=sh
# Forwards the addresses of service names to the router, and rejects all else that is sent to them. The peer's chain is
# replaced atomically. It moves to the front, because a dead peer on the same Engine may have left rules for an address
# that is now ours. Arguments: the bridge, the peer and the rules. With no rules, the chain is removed.
set -eu
PATH=/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin
bridge=$1 chain=KITH-SVC-$2 net=@SERVICE_NETWORK@; shift 2
jump="PREROUTING -i $bridge -d $net -j $chain"
first() { iptables -w 10 -C "$@" 2>/dev/null || iptables -w 10 -I "$@"; }
first "KITH-OUT-$bridge" -d $net ! -p tcp -j REJECT
first "KITH-OUT-$bridge" -d $net -p tcp -j REJECT --reject-with tcp-reset
first "KITH-IN-$bridge" -m conntrack --ctstate DNAT --ctorigdst $net -j ACCEPT
unlink=
# shellcheck disable=SC2086 # $jump has several words.
if iptables -w 10 -t nat -C $jump 2>/dev/null; then unlink="-D $jump"; fi
{
  echo '*nat'
  echo ":$chain - [0:0]"
  echo "$unlink"
  for rule in "$@"; do echo "-A $chain $rule"; done
  if [ $# = 0 ]; then echo "-X $chain"; else echo "-I $jump"; fi
  echo COMMIT
} | iptables-restore -w 10 --noflush
