# shellcheck shell=sh
for link in $(ip -brief link show type macvlan | cut -d@ -f1); do ip link delete "$link"; done
ip address flush dynamic
echo 0 | tee /proc/sys/net/ipv4/conf/@LINK@/arp_ignore >/proc/sys/net/ipv4/conf/@LINK@/arp_announce
nft flush ruleset
ip neigh flush all
