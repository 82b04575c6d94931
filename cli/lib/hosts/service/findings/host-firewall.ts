/* Finds a firewall that closes the host's ports by default. It reads the kernel's rules, which no locale translates. */
import { runProgram } from '../program.ts';

export type FirewallFacts = {
  /** The output of `iptables -S`. */
  readonly iptables: string;
  /** The output of `nft list ruleset`. */
  readonly nftables: string;
};

export type Firewall = {
  readonly name: 'ufw' | 'iptables' | 'firewalld' | 'nftables';
  /** The wanted TCP ports for which it has no rule. */
  readonly closed: readonly number[];
};

export async function readFirewallFacts(): Promise<FirewallFacts> {
  return {
    iptables: await runProgram('iptables', ['-w', '5', '-S']).catch(() => ''),
    nftables: await runProgram('nft', ['list', 'ruleset']).catch(() => ''),
  };
}

/** A port counts as open if any rule for incoming traffic accepts it, even from only some addresses. */
export function closingFirewalls(facts: FirewallFacts, ports: readonly number[]): readonly Firewall[] {
  const found = [...ofIptables(facts.iptables), ...ofNftables(facts.nftables)];
  return found
    .map(({ name, accepted }) => ({ name, closed: ports.filter((port) => !isListed(port, accepted)) }))
    .filter(({ closed }) => closed.length > 0);
}

export function openingStep({ name, closed }: Firewall): string {
  return {
    ufw: `Run: sudo ufw allow ${closed.join()}/tcp`,
    firewalld: `Run: sudo firewall-cmd --permanent ${closed.map((port) => `--add-port=${port}/tcp`).join(' ')} && sudo firewall-cmd --reload`,
    iptables: `Add this to your saved rules, and run it: sudo iptables -I INPUT -p tcp -m multiport --dports ${closed.join()} -j ACCEPT`,
    nftables: `Add this to the input chain in /etc/nftables.conf: tcp dport { ${closed.join(', ')} } accept`,
  }[name];
}

/** `accepted` has ports and ranges, such as `80`, `8000:8100` and `8000-8100`. */
type Rules = { readonly name: Firewall['name']; readonly accepted: readonly string[] };

function ofIptables(text: string): readonly Rules[] {
  if (!/^(-P INPUT DROP|-A INPUT -j (DROP|REJECT)\b)/m.test(text)) return [];
  const rules = rulesFrom('INPUT', text.split('\n'));
  const accepted = rules
    .filter((line) => /^-A (?!KITH).* -j (ACCEPT|ufw-user-limit-accept)$/.test(line))
    .filter((line) => !line.includes('-p udp'))
    .flatMap((line) =>
      /^-A \S+ -s \S+ -j /.test(line) ? '1:65535' : (/--dports? (\S+)/.exec(line)?.[1]?.split(',') ?? []),
    );
  return [{ name: rules.some((line) => line.startsWith('-A INPUT -j ufw-')) ? 'ufw' : 'iptables', accepted }];
}

/** The rules that a packet can reach from a chain. The kernel allows no loop among chains. */
function rulesFrom(chain: string, lines: readonly string[]): readonly string[] {
  const own = lines.filter((line) => line.startsWith(`-A ${chain} `));
  const end = own.findIndex((line) => /^-A \S+ -j (DROP|REJECT)\b/.test(line));
  const rules = end === -1 ? own : own.slice(0, end);
  const targets = new Set(rules.flatMap((line) => / -[jg] (\S+)$/.exec(line)?.[1] ?? []));
  return [...rules, ...[...targets].flatMap((target) => rulesFrom(target, lines))];
}

function ofNftables(text: string): readonly Rules[] {
  return text.split(/^table /m).flatMap((table): readonly Rules[] => {
    const isFirewalld = table.startsWith('inet firewalld ');
    // iptables keeps its rules in a table too.
    const isClosed = /hook input .*policy drop/.test(table) && !/^ip6? filter [^]*chain INPUT /.test(table);
    if (!isFirewalld && !isClosed) return [];
    const inward = table.split(/^\tchain /m).filter((chain) => !/ hook (?:output|forward) /.test(chain));
    const lists = [...inward.join('').matchAll(/tcp dport (\{[^}]*\}|\S+).* accept/g)];
    const accepted = lists.flatMap(([, list = '']) => list.match(/[\d-]+/g) ?? []);
    return [{ name: isFirewalld ? 'firewalld' : 'nftables', accepted }];
  });
}

function isListed(port: number, ranges: readonly string[]): boolean {
  return ranges.some((range) => {
    const [first = Number.NaN, last = first] = range.split(/[:-]/).map(Number);
    return port >= first && port <= last;
  });
}
