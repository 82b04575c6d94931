/*
 * The rules for service names, `host_ports` and rehearsals name a dyno's address. A killed agent leaves them for its
 * next start. If another agent takes its place on the Engine instead, a new dyno would inherit them with the address.
 */
import type { ContainerInfo } from 'dockerode';
import { readScript } from '../../../../../outside/read-script.ts';
import { within } from '../../../../lib/docker/engine.ts';
import { runHostScript, type HostHelper } from '../host-script.ts';
import { LABEL } from '../labels.ts';
import { networkHolderOf } from '../networks/network-holders.ts';
import type { DynoNetwork } from '../networks/network.ts';
import { rulesIn, type Ruleset } from './ruleset.ts';

const SCRIPT = readScript(import.meta.dirname, 'delete-rules.sh');
const ASK_MS_MAX = 15_000;
/** Keeps the script within its time limit. The next check deletes more. */
const DELETED_MAX = 500;

/** `deletion` is a command line. */
type AddressRule = { readonly peer: string; readonly address: string; readonly deletion: string };

/**
 * Deletes the rules of other peers for addresses that they no longer hold.
 * @param ruleset was read before this call, so a rule of a dyno that has just started is never taken for an orphan
 */
export async function deleteOrphanRules(
  ruleset: Ruleset,
  network: Pick<DynoNetwork, 'name' | 'bridge'>,
  helper: HostHelper,
): Promise<void> {
  const foreign = addressRules(ruleset, network.bridge).filter(({ peer }) => peer !== helper.peer);
  if (foreign.length === 0) return;
  const list = helper.engine.listContainers({ filters: { label: [`${LABEL.role}=berth`] } });
  const holders: readonly ContainerInfo[] = await within(ASK_MS_MAX, 'a request to list containers', list);
  const isHeld = ({ peer, address }: AddressRule): boolean =>
    holders.some(
      (info) =>
        info.Labels[LABEL.peer] === peer && networkHolderOf(info, network.name)?.hosts.includes(address),
    );
  const deletions = foreign.filter((rule) => !isHeld(rule)).map(({ deletion }) => deletion);
  if (deletions.length > 0) await runHostScript(SCRIPT, deletions.slice(0, DELETED_MAX), helper);
}

function addressRules({ ipv4, ipv6 }: Ruleset, bridge: string): readonly AddressRule[] {
  const forwards = rulesIn(ipv4, 'PREROUTING')
    .filter((jump) => jump.includes(` -i ${bridge} `))
    .flatMap((jump) => /KITH-SVC-\w+$/.exec(jump)?.[0] ?? [])
    .flatMap((chain) => rulesIn(ipv4, chain));
  return [
    ...[`KITH-IN-${bridge}`, `KITH-OUT-${bridge}`].flatMap((chain) => [
      ...parseRules('iptables -t filter', rulesIn(ipv4, chain)),
      ...parseRules('ip6tables -t filter', rulesIn(ipv6, chain)),
    ]),
    ...parseRules('iptables -t nat', forwards),
  ];
}

function parseRules(command: string, rules: readonly string[]): readonly AddressRule[] {
  return rules.flatMap((rule) => {
    const peer = / KITH-(?:SVC|OWN|CUT)-(\w+)/.exec(rule)?.[1];
    const address = / -s ([^/ ]+)/.exec(rule)?.[1];
    if (peer === undefined || address === undefined) return [];
    return { peer, address, deletion: `${command} -w 10 ${rule.replace(/^-A/, '-D')}` };
  });
}
