# shellcheck shell=sh
# Removes a stopped peer's containers, helper image and BuildKit caches, then the network, its bridge and its chains, as agent/dynos/runtimes/docker/ names
# them. A running agent always has spare containers on the network. The chains go last, so that no dyno is ever
# unguarded. Argument: the data directory. Prints the outcome.
. ./remove-chains.sh
peer=$(printf %s "$(realpath -m "$1")" | sha256sum | cut -c1-16)
dock() { timeout 300 docker "$@"; }
for filter in "label=kith.peer=$peer" "name=kith-stack-$peer"; do
  own=$(dock ps -aq --filter "$filter")
  # shellcheck disable=SC2086 # A list of ids.
  [ -z "$own" ] || dock rm -fv $own >/dev/null
done
[ -z "$(dock images -q "kith/helpers:$peer")" ] || dock rmi -f "kith/helpers:$peer" >/dev/null
for cache in $(dock volume ls -q --filter "name=kith-buildkit-$peer-" --filter dangling=true); do
  dock volume rm "$cache" >/dev/null
done
network=$(dock network ls -q --filter label=kith.network --filter 'name=^kith$')
if [ -n "$network" ]; then
  others=$(dock ps -q --filter network=kith && dock ps -q --filter label=kith.peer)
  [ -z "$others" ] || { echo 'kept, because another agent or container uses them'; exit 0; }
  for image in $(dock images -q --filter label=kith.toolbox); do dock rmi "$image" >/dev/null || true; done
  # shellcheck disable=SC2086 # Older Engines allow several networks with one name.
  dock network rm $network >/dev/null
fi
# KITH-BRIDGES stays, because the kernel keeps filtering bridges until the next boot.
remove_chains kith0 'KITH-((IN|OUT|MSS)-kith0|(TCP|APP|SVC|OWN|CUT)-[0-9a-f]+)'
echo 'done'
