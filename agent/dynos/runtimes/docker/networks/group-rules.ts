import { readScript } from '../../../../../outside/read-script.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import type { GroupLinks } from '../../../../../src/interfaces/group-network.ts';
import { SERVICE_NETWORK } from '../../../../../src/ledger/groups/groups-of.ts';
import { reasonOf } from '../../../../lib/docker/engine.ts';
import type { ExpectedRule } from '../firewall-check/ruleset.ts';
import { runHostScript, type HostHelper } from '../host-script.ts';
import { ANY_PORT } from '../../../../../src/ledger/groups/group-types.ts';

const SCRIPT = readScript(import.meta.dirname, 'group-rules.sh', { SERVICE_NETWORK });

/** iptables-restore limits an argument to 1,024 characters. */
const SOURCES_PER_RULE = 50;

export function groupRules({ dynos, forwards }: GroupLinks, gateway: string): readonly string[] {
  const batches = Map.groupBy(dynos, (_, at) => Math.floor(at / SOURCES_PER_RULE));
  return [...batches.values()].flatMap((batch) => {
    const sources = batch.map(({ host }) => host).join(',');
    return forwards.map(
      ({ address, port, isUdp, listener }) =>
        `-s ${sources} -d ${address} -p ${isUdp === true ? 'udp' : 'tcp'}${port === ANY_PORT ? '' : ` --dport ${port}`} -j DNAT --to-destination ${gateway}:${listener}`,
    );
  });
}

/** The rules that show that `setGroupRules` is still in effect, if it had any to set. */
export function expectedGroupRules(bridge: string, peer: string): readonly ExpectedRule[] {
  return [
    { family: 'ipv4', chain: 'PREROUTING', words: [`-i ${bridge}`, `-j KITH-SVC-${peer}`] },
    { family: 'ipv4', chain: `KITH-SVC-${peer}`, words: ['-j DNAT'] },
    { family: 'ipv4', chain: `KITH-IN-${bridge}`, words: ['--ctstate DNAT', '-j ACCEPT'] },
  ];
}

/** @throws PlatformError `unavailable` */
export async function setGroupRules(
  bridge: string,
  rules: readonly string[],
  helper: HostHelper,
): Promise<void> {
  try {
    await runHostScript(SCRIPT, [bridge, helper.peer, ...rules], helper);
  } catch (cause) {
    throw new PlatformError('unavailable', `Cannot set up service names on "${bridge}": ${reasonOf(cause)}`, {
      hint: 'Check that iptables is installed on this host',
      cause,
    });
  }
}
