# shellcheck shell=sh
# Changes nothing and takes no lock. `nft -s -t` leaves out counters and the elements of sets, which change often.
PATH=/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin
case $(iptables -V) in *nf_tables*) other=iptables-legacy ;; *) other=iptables-nft ;; esac
echo '=== ipv4'; iptables-save
echo '=== ipv6'; ip6tables-save
echo "=== $other"; $other-save
echo '=== nft'; nft -s -t list ruleset
echo '=== end'
