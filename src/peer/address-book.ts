import type { PeerId } from '../ids.ts';

/** An address that a member announced, or at which it was reached. */
export type KnownAddress = {
  /** A libp2p multiaddr without the peer id. */
  readonly addr: string;
  /** When the address last worked, in wall ms on this peer's clock; 0 if it never has. */
  readonly workedAt: number;
};

/** Each member's known addresses, best first. */
export type AddressBook = ReadonlyMap<PeerId, readonly KnownAddress[]>;

/** The limit on a member's current addresses. This is enough even for a host on many networks. */
const ANNOUNCED_MAX = 10;
/** The limit including former addresses. A network change may be reverted when there is no other peer to ask. */
const ADDRESSES_MAX = 14;

/** Puts the announced addresses before former ones. Within each group, the one that worked last comes first. */
export function withAnnounced(
  known: readonly KnownAddress[],
  announced: readonly string[],
): readonly KnownAddress[] {
  const present = announced.map((addr) => known.find((one) => one.addr === addr) ?? { addr, workedAt: 0 });
  const former = known.filter(({ addr }) => !announced.includes(addr));
  return [...latestFirst(present).slice(0, ANNOUNCED_MAX), ...latestFirst(former)].slice(0, ADDRESSES_MAX);
}

/** Moves an address to the front after a successful connection. */
export function withWorked(
  known: readonly KnownAddress[],
  addr: string,
  workedAt: number,
): readonly KnownAddress[] {
  return [{ addr, workedAt }, ...known.filter((one) => one.addr !== addr)].slice(0, ADDRESSES_MAX);
}

function latestFirst(addresses: readonly KnownAddress[]): readonly KnownAddress[] {
  return addresses.toSorted((a, b) => b.workedAt - a.workedAt);
}

/** The stored form of the address book. Dates are a separate record. */
export function addressRecords(book: AddressBook): Readonly<Record<'addresses' | 'addressDates', unknown>> {
  const entries = [...book];
  return {
    addresses: Object.fromEntries(entries.map(([peer, known]) => [peer, known.map(({ addr }) => addr)])),
    addressDates: Object.fromEntries(
      entries.map(([peer, known]) => [peer, known.map(({ workedAt }) => workedAt)]),
    ),
  };
}

/** Inverse of `addressRecords`. */
export function readAddressRecords(addresses: unknown, addressDates: unknown): AddressBook {
  const dates = (addressDates ?? {}) as Readonly<Record<string, readonly number[]>>;
  const lists = Object.entries((addresses ?? {}) as Readonly<Record<string, readonly string[]>>);
  return new Map(
    lists.map(([peer, addrs]) => [
      peer as PeerId,
      addrs.map((addr, i) => ({ addr, workedAt: dates[peer]?.[i] ?? 0 })),
    ]),
  );
}
