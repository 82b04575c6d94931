import { readScript } from '../../../../../outside/read-script.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import { reasonOf } from '../../../../lib/docker/engine.ts';
import { missingRules, type ExpectedRule, type Ruleset } from '../firewall-check/ruleset.ts';
import { runHostScript, type HostHelper } from '../host-script.ts';
import { hostNameServers } from './name-servers.ts';
import type { DynoNetwork } from './network.ts';

const SCRIPT = readScript(import.meta.dirname, 'firewall.sh');

export type Guarded = Pick<DynoNetwork, 'bridge' | 'hasIpv6' | 'hasLinkLocal'>;

/**
 * Installs the firewall rules that isolate dynos from this host and from each other. Idempotent. Runs whenever the
 * agent or the Engine starts, and when rules are missing (firewall-check/firewall-watch.ts).
 * @throws PlatformError `unavailable` on failure, in which case dynos must not run
 */
export async function guardBridge(
  { bridge, hasIpv6, hasLinkLocal = false }: Guarded,
  helper: HostHelper,
  nameServers = hostNameServers(),
): Promise<void> {
  try {
    await runHostScript(SCRIPT, [bridge, hasIpv6 || hasLinkLocal ? '1' : '0', ...nameServers], helper);
  } catch (cause) {
    const message = `Cannot set up the firewall for the dyno network "${bridge}": ${reasonOf(cause)}`;
    throw new PlatformError('unavailable', message, {
      hint: 'Install iptables and load the br_netfilter kernel module, or use --runtime process',
      cause,
    });
  }
}

/** The rules that fit TCP packets to the host's routes. `guardBridge` adds them only if the kernel can. */
export function clampRules({ bridge }: Guarded): readonly ExpectedRule[] {
  const chain = `KITH-MSS-${bridge}`;
  return [
    ...['-i', '-o'].map((way) => ({ chain: 'FORWARD', words: [`${way} ${bridge}`, `-j ${chain}`] })),
    { chain, words: ['-j TCPMSS'] },
  ].map((rule) => ({ family: 'ipv4', ...rule }));
}

/** The rules that `guardBridge` leaves on a host that has `ruleset`, apart from those for name servers. */
export function guardRules(
  { bridge, hasIpv6, hasLinkLocal = false }: Guarded,
  ruleset: Ruleset,
): readonly ExpectedRule[] {
  const [inward, outward] = [`KITH-IN-${bridge}`, `KITH-OUT-${bridge}`];
  const families = hasIpv6 || hasLinkLocal ? (['ipv4', 'ipv6'] as const) : (['ipv4'] as const);
  return families.flatMap((family) => {
    const metadata = family === 'ipv4' ? ['169.254.0.0/16', '100.100.100.200/32'] : ['fd00:ec2::254/128'];
    const rule = (chain: string, ...words: string[]): ExpectedRule => ({ family, chain, words });
    const hasUserChain = missingRules(ruleset, [rule('FORWARD', '-j DOCKER-USER')]).length === 0;
    return [
      rule('INPUT', `-i ${bridge}`, `-j ${inward}`),
      rule(hasUserChain ? 'DOCKER-USER' : 'FORWARD', `-i ${bridge}`, `-j ${outward}`),
      rule(inward, '--ctstate RELATED,ESTABLISHED', '-j ACCEPT'),
      rule(inward, '-j DROP'),
      rule(outward, `-o ${bridge}`, '-j DROP'),
      ...metadata.map((address) => rule(outward, `-d ${address}`, '-j DROP')),
    ];
  });
}
