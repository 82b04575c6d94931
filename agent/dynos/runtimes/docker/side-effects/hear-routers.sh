# shellcheck shell=sh
# Lets these interfaces accept router advertisements although the host forwards IPv6.
set -eu
for link in "$@"; do echo 2 >"/proc/sys/net/ipv6/conf/$link/accept_ra"; done
