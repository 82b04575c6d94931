# shellcheck shell=bash
LEASE=@LEASE@ UPTIME=@UPTIME@
. ../../lib/lease-guard.sh
outlast $$
