import { isIPv6 } from 'node:net';
import { numbersOf, numbersText } from '../../../../src/ledger/published-ports/port-range.ts';
import type { Forward } from '../../../../src/network/routing/published/forwards.ts';

/** A forward to a container. Its neighbours on the bridge use the relay, because they must not reach it directly. */
export type PlacedForward = Forward & { readonly bridge: string | null };

/** Replaces the table's rules in one step. They apply only while the set `lease` has its elements. */
export function natRules(table: string, forwards: readonly PlacedForward[], leaseSeconds: number): string {
  const groups = Map.groupBy(
    forwards,
    ({ protocol, address, first, from, bridge }) => `${protocol} ${address} ${first} ${from} ${bridge}`,
  );
  const rules = groups
    .values()
    .flatMap((group) => group.map((forward, at) => ruleOf(forward, group.length - at)));
  return [
    `add table inet ${table}`,
    `add set inet ${table} lease { type inet_proto; flags timeout; }`,
    // Docker's rules have the priority -100.
    `add chain inet ${table} arriving { type nat hook prerouting priority -110; }`,
    `flush chain inet ${table} arriving`,
    ...['meta l4proto != @lease return', 'fib daddr type != local return', ...rules].map(
      (rule) => `add rule inet ${table} arriving ${rule}`,
    ),
    leaseRenewal(table, leaseSeconds),
  ].join('\n');
}

/** Fails if the table is gone. */
export function leaseRenewal(table: string, seconds: number): string {
  return `${leaseEnd(table)}add element inet ${table} lease { tcp timeout ${seconds}s, udp timeout ${seconds}s }\n`;
}

export function leaseEnd(table: string): string {
  return `flush set inet ${table} lease\n`;
}

/** Succeeds even if the table does not exist. */
export function natRemoval(table: string): string {
  return `add table inet ${table}\ndelete table inet ${table}\n`;
}

/** @param among the number of dynos that share the clients which earlier rules have left */
function ruleOf(forward: PlacedForward, among: number): string {
  const { protocol, address, first, count, from, bridge } = forward;
  const ip = isIPv6(address) ? 'ip6' : 'ip';
  return [
    `${ip} daddr ${address} ${protocol} dport ${numbersText(first, count)}`,
    ...(from === undefined ? [] : [`${ip} saddr ${from}`]),
    ...(bridge === null ? [] : [`${ip} saddr != ${bridge}`]),
    ...(among > 1 ? [`numgen inc mod ${among} == 0`] : []),
    `dnat ${ip} to ${destinationOf(forward)}`,
  ].join(' ');
}

function destinationOf(forward: Forward): string {
  const { protocol, first, count, to, toFirst } = forward;
  if (toFirst === first) return to;
  const host = isIPv6(to) ? `[${to}]` : to;
  if (count === 1) return `${host}:${toFirst}`;
  const pairs = numbersOf(forward).map((number) => `${number} : ${number - first + toFirst}`);
  return `${host} : ${protocol} dport map { ${pairs.join(', ')} }`;
}
