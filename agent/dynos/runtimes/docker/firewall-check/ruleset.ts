import { readScript } from '../../../../../outside/read-script.ts';

/** The host's firewall rules as text. A part is empty if its program is missing or has nothing to show. */
export type Ruleset = {
  /** From `iptables`, which Kith writes to. It uses either of the kernel's two backends. */
  readonly ipv4: string;
  readonly ipv6: string;
  /** IPv4 rules in the other backend. The kernel applies both. */
  readonly other: string;
  readonly otherProgram: 'iptables-legacy' | 'iptables-nft';
  readonly nft: string;
};

/** A rule that must be in a chain. It is known by some of its words, because iptables reorders and adds others. */
export type ExpectedRule = {
  readonly family: 'ipv4' | 'ipv6';
  readonly chain: string;
  /** The last is the target, as in `-j DROP`. */
  readonly words: readonly string[];
};

export type NftChain = { readonly table: string; readonly name: string; readonly body: string };

export const END_OF_RULESET = '=== end\n';

export const PRINT_RULESET: string = readScript(import.meta.dirname, 'print-ruleset.sh');

/** Drops dates and counters, so that equal rules give equal results. */
export function parseRuleset(printed: string): Ruleset {
  const bare = printed.replace(/^# (Generated|Completed).*\n/gm, '').replace(/ \[\d+:\d+\]$/gm, '');
  const parts = new Map(bare.split(/^=== /m).map((part) => [part.split('\n', 1)[0], part]));
  const part = (name: string): string => parts.get(name)?.slice(name.length + 1) ?? '';
  const otherProgram = parts.has('iptables-nft') ? 'iptables-nft' : 'iptables-legacy';
  return {
    ipv4: part('ipv4'),
    ipv6: part('ipv6'),
    other: part(otherProgram),
    otherProgram,
    nft: part('nft'),
  };
}

/** The rules of a chain in the output of `iptables-save`, in order. */
export function rulesIn(saved: string, chain: string): readonly string[] {
  return saved.split('\n').filter((line) => line.startsWith(`-A ${chain} `));
}

export function missingRules(ruleset: Ruleset, expected: readonly ExpectedRule[]): readonly string[] {
  const chainsOf = (saved: string): Map<string | undefined, string[]> =>
    Map.groupBy(saved.split('\n'), (line) => line.split(' ', 2)[1]);
  const chains = { ipv4: chainsOf(ruleset.ipv4), ipv6: chainsOf(ruleset.ipv6) };
  const isSaved = ({ family, chain, words }: ExpectedRule): boolean =>
    (chains[family].get(chain) ?? []).some((rule) => words.every((word) => `${rule} `.includes(` ${word} `)));
  return expected
    .filter((rule) => !isSaved(rule) && !isInMixedTable(ruleset, rule))
    .map(({ family, chain, words }) => `${family} ${chain} ${words.join(' ')}`);
}

/** The chains in the output of `nft list ruleset`. `table` includes the family, as in "inet filter". */
export function nftChains(listed: string): readonly NftChain[] {
  return [...listed.matchAll(/^table (\S+ \S+) \{.*?\n(.*?)^\}/gms)].flatMap(([, table = '', inside = '']) =>
    [...inside.matchAll(/^\tchain (\S+) \{\n(.*?)^\t\}/gms)].map(([, name = '', body = '']) => ({
      table,
      name,
      body,
    })),
  );
}

/**
 * If an admin has added rules to a table of iptables with `nft`, iptables still writes to it but refuses to list it.
 * `nft` words the matches differently in each version, so only the target is compared.
 */
function isInMixedTable(ruleset: Ruleset, { family, chain, words }: ExpectedRule): boolean {
  if (!ruleset[family].includes('is incompatible')) return false;
  const target = new RegExp(`\\b${words.at(-1)?.replace(/^-[jg] /, '')}\\b`, 'i');
  return nftChains(ruleset.nft).some(
    ({ table, name, body }) =>
      table.startsWith(family === 'ipv4' ? 'ip ' : 'ip6 ') && name === chain && target.test(body),
  );
}
