# shellcheck shell=sh
# The network helper leaves its rules for its successor (agent/network/network-helper/forwards/forwards.ts).
. ./remove-chains.sh
id=$(printf %s @STATE_DIR@ | sha256sum | cut -c1-8)
remove_chains "$id" "KITH-PUB-$id-(IN|FW)"
for table in ports closed; do nft delete table inet "kith_${table}_$id" 2>/dev/null || true; done
