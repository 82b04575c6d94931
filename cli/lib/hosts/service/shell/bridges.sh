#!/bin/sh
# Keeps Docker's start from cutting off bridged virtual machines. Kith's agent maintains the rules from then on.
set -- kith0
for path in /sys/class/net/br-*/bridge; do
  name=$(basename "${path%/*}")
  [ ! -d "$path" ] || echo "$name" | grep -Eqx 'br-[0-9a-f]{12}' || set -- "$@" "$name"
done
. ../../../../../outside/pass-bridges.sh
