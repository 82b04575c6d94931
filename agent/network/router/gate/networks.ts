import { BlockList, isIP } from 'node:net';

/** Addresses and CIDR blocks. Other text, such as a hostname, matches nothing. */
export class Networks {
  readonly given: readonly string[];
  readonly #ranges = new BlockList();
  readonly #isEmpty: boolean;

  constructor(ranges: readonly string[]) {
    this.given = ranges;
    const blocks = ranges.flatMap((range) => parseBlock(range) ?? []);
    this.#isEmpty = blocks.length === 0;
    for (const { base, bits, family } of blocks) this.#ranges.addSubnet(base, bits, family);
  }

  includes(address: string): boolean {
    const family = this.#isEmpty ? 0 : isIP(address);
    return family !== 0 && this.#ranges.check(address, family === 4 ? 'ipv4' : 'ipv6');
  }
}

/**
 * Networks that never include dynos by accident. A range counts for an address of dynos only if it holds no other
 * address: `172.16.0.0/12` leaves out the containers in `172.18.0.0/16`, and `172.18.0.0/16` names them.
 */
export class NetworksWithoutDynos {
  readonly #all: Networks;
  readonly #dynos: Networks;
  readonly #named: Networks;

  constructor(ranges: readonly string[], ofDynos: readonly string[]) {
    this.#all = new Networks(ranges);
    this.#dynos = new Networks(ranges.length === 0 ? [] : ofDynos);
    this.#named = new Networks(ranges.filter((range) => ofDynos.some((outer) => isWithin(range, outer))));
  }

  includes(address: string): boolean {
    return this.#all.includes(address) && (!this.#dynos.includes(address) || this.#named.includes(address));
  }
}

type Block = { readonly base: string; readonly bits: number; readonly family: 'ipv4' | 'ipv6' };

function parseBlock(range: string): Block | null {
  const [base = '', length] = range.split('/');
  const version = isIP(base);
  if (version === 0) return null;
  return {
    base,
    bits: Number(length ?? (version === 4 ? 32 : 128)),
    family: version === 4 ? 'ipv4' : 'ipv6',
  };
}

function isWithin(range: string, outer: string): boolean {
  const [inner, around] = [parseBlock(range), parseBlock(outer)];
  if (inner === null || around?.family !== inner.family || inner.bits < around.bits) return false;
  return new Networks([outer]).includes(inner.base);
}
