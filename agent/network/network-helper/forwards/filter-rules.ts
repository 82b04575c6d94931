/*
 * Lets published ports and shortcuts through ufw's and Docker's rules. A packet that one table drops cannot be accepted by another, so
 * these rules must be in iptables too, ahead of the others. Docker keeps DOCKER-USER first in FORWARD.
 */
import { isIPv6 } from 'node:net';
import type { PortRange } from '../../../../src/ledger/published-ports/published-types.ts';
import type { ForwardWish } from '../../../../src/network/routing/published/forwards.ts';
import { run } from '../run.ts';

/** A renewal notices `nft flush ruleset`, but not the loss of the iptables rules alone. */
export const REWRITE_MS = 55_000;

export type Iptables = 'iptables' | 'ip6tables';

/** Replaces the two chains that start with `name`, or removes them if they would be empty. */
export async function setFilter(
  program: Iptables,
  name: string,
  { forwards, openings }: ForwardWish,
): Promise<void> {
  const isOurs = (address: string | null): boolean =>
    address === null || isIPv6(address) === (program === 'ip6tables');
  const forwarded = forwards
    .filter(({ address }) => isOurs(address))
    .map((each) => {
      const asked = `--ctorigdst ${each.address} --ctorigdstport ${portsOf(each)}`;
      // Matches replies too. Docker before 28 would drop those to a container in another of its networks.
      return `-p ${each.protocol} -m conntrack --ctstate DNAT --ctreplsrc ${each.to} ${asked}`;
    });
  const opened = openings
    .filter(({ address }) => isOurs(address))
    .map(
      (each) =>
        `${each.address === null ? '' : `-d ${each.address} `}-p ${each.protocol} --dport ${portsOf(each)}`,
    );
  const present = (await run(program, ['-w', '5', '-S'])).split('\n');
  const forwardChain = present.includes('-A FORWARD -j DOCKER-USER') ? 'DOCKER-USER' : 'FORWARD';
  const lines = [
    ...chainLines(present, 'INPUT', `${name}-IN`, [...opened, ...forwarded]),
    ...chainLines(present, forwardChain, `${name}-FW`, forwarded),
  ];
  if (lines.length > 0)
    await run(`${program}-restore`, ['-w', '5', '--noflush'], ['*filter', ...lines, 'COMMIT', ''].join('\n'));
}

function chainLines(
  present: readonly string[],
  parent: string,
  chain: string,
  matches: readonly string[],
): string[] {
  if (matches.length === 0 && !present.includes(`-N ${chain}`)) return [];
  const unlinks = present.filter((line) => line.endsWith(` -j ${chain}`)).map((line) => `-D${line.slice(2)}`);
  const rules = [...new Set(matches)].map((match) => `-A ${chain} ${match} -j ACCEPT`);
  return [
    `:${chain} - [0:0]`,
    ...unlinks,
    ...rules,
    matches.length === 0 ? `-X ${chain}` : `-I ${parent} 1 -j ${chain}`,
  ];
}

function portsOf({ first, count }: PortRange): string {
  return `${first}:${first + count - 1}`;
}
