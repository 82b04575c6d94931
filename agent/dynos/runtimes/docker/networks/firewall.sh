# shellcheck shell=sh
# Lets dynos reach the outside world, but blocks other dynos, cloud metadata services, and every address and port of
# this host (agents, routers, databases). Replies to connections that the host opened are allowed. Each rule is added
# only if missing, so rerunning the script changes nothing and never opens a gap. Arguments: the bridge, 1 if it has
# IPv6, and the host's name servers. Pings are left to the host's own rules.
#
# On startup the Engine puts its rules ahead of everything in FORWARD except the DOCKER-USER chain. Engines before 27
# have that chain only for IPv4, and Engines that use nftables do not have it.
#
# Metadata services hand out credentials at 169.254.169.254, or 100.100.100.200 on Alibaba Cloud. Google Cloud and
# Oracle Cloud also serve DNS on port 53 of the first address.
#
# A container announces packets as large as its bridge allows, which a smaller uplink may lose without a word. So each
# new TCP connection gets the size that the host's own route has at that moment. A kernel without TCPMSS still runs dynos.
set -eu
PATH=/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin
bridge=$1 six=$2; shift 2
in=KITH-IN-$bridge out=KITH-OUT-$bridge mss=KITH-MSS-$bridge
filters() { [ "$(cat "/proc/sys/net/bridge/$1")" = 1 ] || { echo "$1 is off" >&2; exit 1; }; }
filters bridge-nf-call-iptables
guard() {
  ipt=$1 forward=FORWARD
  if $ipt -w 10 -C FORWARD -j DOCKER-USER 2>/dev/null; then forward=DOCKER-USER; fi
  has() { $ipt -w 10 -C "$@" 2>/dev/null; }
  add() { has "$@" || $ipt -w 10 -A "$@"; }
  first() { chain=$1; shift; has "$chain" "$@" || $ipt -w 10 -I "$chain" 1 "$@"; }
  $ipt -w 10 -n -L "$in" >/dev/null 2>&1 || $ipt -w 10 -N "$in"
  $ipt -w 10 -n -L "$out" >/dev/null 2>&1 || $ipt -w 10 -N "$out"
  clamp || true
}
clamp() {
  $ipt -w 10 -t mangle -n -L "$mss" >/dev/null 2>&1 || $ipt -w 10 -t mangle -N "$mss"
  add "$mss" -t mangle -p tcp --tcp-flags SYN,RST SYN -j TCPMSS --clamp-mss-to-pmtu &&
    first FORWARD -t mangle -i "$bridge" -j "$mss" &&
    first FORWARD -t mangle -o "$bridge" -j "$mss"
} 2>/dev/null
guard iptables
first "$in" -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
first "$in" -p icmp --icmp-type echo-request -j RETURN
for server in "$@"; do
  first "$in" -d "$server" -p udp --dport 53 -j ACCEPT
  first "$in" -d "$server" -p tcp --dport 53 -j ACCEPT
  case $server in 169.254.*)
    first "$out" -d "$server" -p udp --dport 53 -j RETURN
    first "$out" -d "$server" -p tcp --dport 53 -j RETURN
  esac
done
add "$in" -j DROP
add "$out" -d 169.254.0.0/16 -j DROP
add "$out" -d 100.100.100.200 -j DROP
add "$out" -o "$bridge" -j DROP
first INPUT -i "$bridge" -j "$in"
first "$forward" -i "$bridge" -j "$out"
[ "$six" = 1 ] || exit 0
filters bridge-nf-call-ip6tables
guard ip6tables
first "$in" -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
first "$in" -p icmpv6 -j ACCEPT
add "$in" -j DROP
add "$out" -o "$bridge" -j DROP
add "$out" -d fd00:ec2::254 -j DROP
first INPUT -i "$bridge" -j "$in"
first "$forward" -i "$bridge" -j "$out"
