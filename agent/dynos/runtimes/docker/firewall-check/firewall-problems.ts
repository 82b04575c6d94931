/*
 * Explains what the host's firewall does to dynos. A packet must pass every nftables table and both backends of
 * iptables, so Kith's rules cannot override a drop elsewhere. For the same reason an admin can safely accept the whole
 * bridge there: Kith's own rules still drop the rest.
 * https://docs.docker.com/engine/network/firewall-nftables/
 */
import { nftChains, rulesIn, type NftChain, type Ruleset } from './ruleset.ts';
import type { Problem } from '../../../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../../../src/monitoring/problems/problem.ts';
import { listSome } from '../../../../../src/lib/text/list-some.ts';
import { isInNetwork } from '../../../../../src/lib/outside/ip-address.ts';

export type FirewallFindings = {
  readonly ruleset: Ruleset;
  readonly bridge: string;
  readonly gateway: string;
  /** See `SideEffects.bridges`. */
  readonly hostBridges?: readonly string[];
  /** The host's smallest MTU, if the firewall cannot fit packets to it. */
  readonly unclampedMtu?: number;
  /** Why Kith's rules could not be restored. Null if they are in place. */
  readonly failure: string | null;
  /** Open ports that a dyno could not connect to. */
  readonly blocked: { readonly internal: readonly number[]; readonly router: readonly number[] };
};

const PORTS_SHOWN = 3;
const BRIDGE_MTU = 1_500;
const KEEP_IN_NFT = 'To keep this after a reboot, add the same to /etc/nftables.conf';

export function firewallProblems(host: string, findings: FirewallFindings): readonly Problem[] {
  return [unguarded, blockedInput, noWayOut, blockedBridge, unclamped].flatMap(
    (check) => check(host, findings) ?? [],
  );
}

function unguarded(host: string, { failure }: FirewallFindings): Problem | null {
  if (failure === null) return null;
  // iptables calls a table "incompatible" if nft has written to it.
  return problem('firewall_rules_missing', { host, failure, hasNameClash: failure.includes('incompatible') });
}

function unclamped(host: string, { unclampedMtu: mtu = Infinity }: FirewallFindings): Problem | null {
  return mtu < BRIDGE_MTU ? problem('dyno_packets_too_large', { host, mtu }) : null;
}

function blockedInput(host: string, findings: FirewallFindings): Problem | null {
  const { internal, router } = findings.blocked;
  const what = [
    ...(internal.length === 0
      ? []
      : [`databases and other internal ports (${listSome(internal, PORTS_SHOWN)})`]),
    ...(router.length === 0 ? [] : [`the router (${listSome(router, PORTS_SHOWN)})`]),
  ];
  if (what.length === 0) return null;
  const [ports, steps] = [what.join(' or '), inputRemedy(findings)];
  return problem('firewall_blocks_dynos', { host, ports, steps, blocksInternal: internal.length > 0 });
}

function inputRemedy({ ruleset, bridge }: FirewallFindings): string {
  const jump = `-i ${bridge} -j KITH-IN-${bridge}`;
  const input = rulesIn(ruleset.ipv4, 'INPUT');
  const ahead = input.slice(0, Math.max(0, input.indexOf(`-A INPUT ${jump}`)));
  const chains = chainsOn('input', ruleset).filter(({ body }) => !body.includes(`"${bridge}" accept`));
  const dropping = chains.filter(({ body }) => /\b(drop|reject)\b/.test(body));
  const own = dropping.filter(({ table }) => table !== 'inet firewalld');
  if (own.length > 0) {
    const commands = own.map((chain) => nftInsert(chain, `iifname ${bridge} accept`));
    return `nftables is in the way. Run: ${commands.join(' && ')}. ${KEEP_IN_NFT}`;
  }
  if (/^(:INPUT DROP|-A INPUT .*-j (DROP|REJECT))/m.test(ruleset.other))
    return `${ruleset.otherProgram} is in the way. Run: sudo ${ruleset.otherProgram} -I INPUT -i ${bridge} -j ACCEPT`;
  // `ufw allow in on BRIDGE` would take effect before Kith's rules, and so open every port.
  if (ahead.some((rule) => /-j (DROP|REJECT|ufw-)/.test(rule)))
    return `rules of ${ahead.join().includes('-j ufw-') ? 'ufw' : 'iptables'} come before Kith's. Run: sudo iptables -D INPUT ${jump} && sudo iptables -I INPUT ${jump}`;
  if (dropping.length > 0)
    return `firewalld is in the way. Run: sudo firewall-cmd --zone=docker --change-interface=${bridge}. If that zone does not exist, restart Docker`;
  return `let the firewall accept input from the interface ${bridge}. To see all rules, run: sudo nft list ruleset; sudo iptables-save`;
}

/** Judges by the rules alone, because a test would have to contact a server outside. */
function noWayOut(host: string, findings: FirewallFindings): Problem | null {
  const { ruleset, bridge, gateway } = findings;
  const closed = [ruleset.ipv4, ruleset.other].find((saved) => dropsForwarded(saved, bridge, gateway));
  const isDockerInNft = ruleset.nft.includes('table ip docker-bridges ');
  const isDockers = closed !== undefined && !isDockerInNft && hasSourceNat(closed, gateway);
  if (isDockers || !hasSourceNat([ruleset.ipv4, ruleset.other, ruleset.nft].join('\n'), gateway))
    return problem('docker_rules_missing', { host });
  const steps = forwardRemedy(findings, closed);
  return steps === null ? null : problem('firewall_blocks_outbound', { host, bridge, steps });
}

/** Kith overrides only the policy of iptables. A chain that names the bridge is taken to be meant for it. */
function blockedBridge(host: string, { ruleset, hostBridges = [] }: FirewallFindings): Problem | null {
  const isClosed = /^-A FORWARD -j (DROP|REJECT)/m.test(ruleset.ipv4);
  for (const bridge of hostBridges) {
    const commands = chainsOn('forward', ruleset)
      .filter(({ body }) => body.includes('policy drop') && !body.includes(`"${bridge}"`))
      .map((chain) => nftInsert(chain, `iifname ${bridge} oifname ${bridge} accept`));
    if (isClosed && !ruleset.ipv4.includes(` -i ${bridge} `))
      commands.push(`sudo iptables -I FORWARD -i ${bridge} -o ${bridge} -j ACCEPT`);
    if (commands.length > 0)
      return problem('firewall_blocks_bridge', { host, bridge, steps: commands.join(' && ') });
  }
  return null;
}

/** @param closed the rules of the iptables backend that drops forwarded packets, if any */
function forwardRemedy({ ruleset, bridge }: FirewallFindings, closed: string | undefined): string | null {
  const mayAccept = (rule: string): boolean =>
    /\b(accept|jump|goto|vmap)\b/.test(rule) && !rule.includes('established');
  const commands = chainsOn('forward', ruleset)
    .filter(({ body }) => body.includes('policy drop') && !body.split('\n').some(mayAccept))
    .flatMap((chain) => [
      nftInsert(chain, `iifname ${bridge} accept`),
      nftInsert(chain, `oifname ${bridge} ct state established,related accept`),
    ]);
  if (commands.length > 0) return `${commands.join(' && ')}. ${KEEP_IN_NFT}`;
  if (closed === undefined) return null;
  if (closed.includes('-j ufw-')) return `sudo ufw route allow in on ${bridge}`;
  const append = `sudo ${closed === ruleset.ipv4 ? 'iptables' : ruleset.otherProgram} -A FORWARD`;
  return `${append} -i ${bridge} -j ACCEPT && ${append} -o ${bridge} -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT`;
}

function dropsForwarded(saved: string, bridge: string, gateway: string): boolean {
  const accepts = (rule: string): boolean =>
    rule.endsWith(' -j ACCEPT') &&
    (rule.includes(` -i ${bridge} `) ||
      rule === '-A FORWARD -j ACCEPT' ||
      isInNetwork(gateway, /(?<!!) -s (\S+)/.exec(rule)?.[1] ?? ''));
  return saved.includes('\n:FORWARD DROP') && !saved.split('\n').some(accepts);
}

/** Any rule counts that can apply to dynos, because some admins turn Docker's rules off and write their own. */
function hasSourceNat(rules: string, gateway: string): boolean {
  return rules.split('\n').some((rule) => {
    if (!/-j (MASQUERADE|SNAT)\b|\s(masquerade|snat)\b/.test(rule)) return false;
    if (/\b(mark|addrtype|fib|ip6|ipv6)\b/.test(rule)) return false;
    const source = /(?:(?<!!) -s|ip saddr) (\d\S+)/.exec(rule)?.[1];
    return source === undefined || isInNetwork(gateway, source);
  });
}

/** The chains on a hook that see IPv4, except those of iptables, which `nft` lists too. */
function chainsOn(hook: 'input' | 'forward', { nft }: Ruleset): readonly NftChain[] {
  return nftChains(nft).filter(
    ({ table, name, body }) =>
      /^(ip|inet) /.test(table) &&
      body.includes(`type filter hook ${hook} `) &&
      (table !== 'ip filter' || name !== hook.toUpperCase()),
  );
}

function nftInsert({ table, name }: NftChain, rule: string): string {
  return `sudo nft insert rule ${table} ${name} ${rule}`;
}
