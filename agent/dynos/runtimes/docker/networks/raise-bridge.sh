# shellcheck shell=sh
# Gives the dynos' bridge back what a network manager may take from it. Arguments: the bridge, its address with the length
# of the prefix, and its range.
set -eu
PATH=/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin
ip link set "$1" up
ip address replace "$2" dev "$1"
[ -n "$(ip route show "$3" dev "$1")" ] || ip route add "$3" dev "$1"
