import { existsSync } from 'node:fs';
import type { Screen } from '../print/screen.ts';
import { DATA_DIR } from './paths.ts';
import { runProgram, succeeds } from './program.ts';
import { mustBeUnused } from './service-data.ts';
import { STATE_DIR } from './network-unit.ts';

/** `remove_chains WORD PATTERN` removes the matching chains that rules with this word name, and the jumps to them. */
const PRELUDE = `
set -eu
remove_chains() {
  for ipt in 'iptables -w 10' 'iptables -w 10 -t nat' 'ip6tables -w 10'; do
    rules=$($ipt -S 2>/dev/null) || continue
    chains=$(echo "$rules" | grep -w "$1" | grep -oE "$2" | sort -u)
    for chain in $chains; do
      echo "$rules" | sed -n "/ -j $chain\\$/s/^-A/-D/p" | xargs -r -L 1 $ipt
    done
    for chain in $chains; do $ipt -F "$chain"; $ipt -X "$chain"; done
  done
}`;

/** The network helper leaves its rules for its successor (agent/network-helper/forwards/forwards.ts). */
export const REMOVE_PORT_RULES = `${PRELUDE}
id=$(printf %s ${STATE_DIR} | sha256sum | cut -c1-8)
remove_chains "$id" "KITH-PUB-$id-(IN|FW)"
nft delete table inet "kith_ports_$id" 2>/dev/null || true
`;

/**
 * Removes a stopped peer's containers, then the network, its bridge and its chains, as agent/runtimes/docker/ names
 * them. A running agent always has spare containers on the network. The chains go last, so that no dyno is ever
 * unguarded. Argument: the data directory. Prints the outcome.
 */
export const REMOVE_DOCKER_TRACES = `${PRELUDE}
peer=$(printf %s "$(realpath -m "$1")" | sha256sum | cut -c1-16)
dock() { timeout 300 docker "$@"; }
for filter in "label=kith.peer=$peer" "name=kith-stack-$peer"; do
  own=$(dock ps -aq --filter "$filter")
  [ -z "$own" ] || dock rm -fv $own >/dev/null
done
network=$(dock network ls -q --filter label=kith.network --filter 'name=^kith$')
if [ -n "$network" ]; then
  others=$(dock ps -q --filter network=kith && dock ps -q --filter label=kith.peer)
  [ -z "$others" ] || { echo 'kept, because another agent or container uses them'; exit 0; }
  dock network rm $network >/dev/null
fi
remove_chains kith0 'KITH-((IN|OUT)-kith0|(TCP|APP|SVC)-[0-9a-f]+)'
echo done
`;

/** Only warns if it fails, because a stopped Docker must not block the removal of Kith. */
export async function removeNetworkTraces(screen: Screen): Promise<void> {
  if (!(await succeeds('sh', ['-c', REMOVE_PORT_RULES])))
    screen.warn('The firewall rules of published ports remain until the next boot');
  if (!existsSync('/sys/class/net/kith0') && !(await succeeds('timeout', ['30', 'docker', 'version'])))
    return;
  const remove = async (): Promise<string> => {
    await mustBeUnused(DATA_DIR);
    return runProgram('sh', ['-c', REMOVE_DOCKER_TRACES, 'kith', DATA_DIR]);
  };
  await screen
    .progress("Removing Kith's Docker network and firewall chains", remove, (outcome) => outcome)
    .catch((error: Error) =>
      screen.warn(
        `${error.message}\nRun \`sudo docker network rm kith\` later. The chains disappear at the next boot`,
      ),
    );
}
