/*
 * The nftables table for shortcuts. Its sets:
 *
 * - `open`: the ports whose new connections take a shortcut. Leased.
 * - `alive`: the shortcuts whose connections may go on. Leased.
 * - `known`: the shortcuts that may have connections. A client of one that is not alive gets a reset at its next packet.
 * - `tried`: the sequence numbers of recent SYN packets. One that comes again was not answered, because a firewall is in the
 *   way or the server does not listen. It goes to the router, and its port is `detoured` there for a while.
 */
import { isLoopback } from '../../../../src/place.ts';
import type { Shortcut } from '../../../../src/network/routing/ports/shortcuts.ts';

/** `bridge` is the number of the interface that clients come from. Null for clients in the host's own network. */
export type PlacedShortcut = Shortcut & { readonly bridge: number | null };

/** Identifies the connections of a shortcut. */
export type Way = Pick<Shortcut, 'port' | 'to' | 'toPort'>;

/** Longer than any retry within a client's patience. */
const TRIED_SECONDS = 10;
const DETOUR_SECONDS = 60;

const WAY_TYPE = 'type inet_service . ipv4_addr . inet_service';
const WAY = 'ct original proto-dst . ct reply ip saddr . ct reply proto-src';
const IS_KNOWN = `ct status dnat ct protocol tcp ${WAY} @known`;
const IS_SYN = 'tcp flags & (syn | ack) == syn';
const UNANSWERED = 'ct direction reply ct status & assured == 0';

/** Creates the table, and guards these ways. They stay known until `wayRemoval`. */
export function guardRules(table: string, ways: readonly Way[]): string {
  const guard = [
    `ct direction original tcp flags & rst == 0 ${IS_KNOWN} ${WAY} != @alive reject with tcp reset`,
    `${IS_SYN} ct status confirmed ${IS_KNOWN} tcp sequence @tried add @detoured { tcp dport }`,
    // A client that is not refused tries again, and the router then holds it.
    `${UNANSWERED} tcp flags & rst == rst ${IS_KNOWN} drop`,
    `${UNANSWERED} ct state related ${IS_KNOWN} drop`,
  ];
  const sets = [
    'open { type inet_service; flags timeout; }',
    `alive { ${WAY_TYPE}; flags timeout; }`,
    `known { ${WAY_TYPE}; }`,
    `tried { typeof tcp sequence; flags dynamic, timeout; timeout ${TRIED_SECONDS}s; size 65535; }`,
    `detoured { type inet_service; flags dynamic, timeout; timeout ${DETOUR_SECONDS}s; size 65535; }`,
  ];
  const hasContainers = ways.some(({ to }) => !isLoopback(to));
  return [
    `add table ip ${table}\n`,
    ...sets.map((set) => `add set ip ${table} ${set}\n`),
    ...ways.map((way) => `add element ip ${table} known { ${wayKey(way)} }\n`),
    // Only cut-flows.pl sends a SYN without a window.
    chain(table, 'prompts', 'filter hook output priority -300', ['tcp flags == syn tcp window 0 notrack']),
    // A reset must come from the address that the client dialled, so the guards run before NAT.
    chain(table, 'guard_local', 'filter hook output priority -150', guard),
    // Old kernels cannot reject there, which must not affect process dynos.
    hasContainers ? chain(table, 'guard_bridged', 'filter hook prerouting priority -150', guard) : '',
  ].join('');
}

/** Replaces the rules that turn new connections away from the router. */
export function turnRules(table: string, shortcuts: readonly PlacedShortcut[]): string {
  const turns = (isBridged: boolean): readonly string[] =>
    shortcuts.filter(({ isOpen, bridge }) => isOpen && (bridge !== null) === isBridged).flatMap(turnsOf);
  return [
    `flush set ip ${table} detoured\n`,
    chain(table, 'turn_local', 'nat hook output priority -110', turns(false)),
    chain(table, 'turn_bridged', 'nat hook prerouting priority -110', turns(true)),
  ].join('');
}

/**
 * A repeated SYN follows the first one if the kernel remembers that. These rules make it forget within a second. They
 * fail without CONFIG_NF_CONNTRACK_TIMEOUT. Only later clients then get to the router.
 */
export function forgettingRules(table: string, shortcuts: readonly PlacedShortcut[]): string {
  const rules = shortcuts.map(
    ({ address, port }) => `ip daddr ${address} tcp dport ${port} ${IS_SYN} ct timeout set "brief"`,
  );
  return [
    `add ct timeout ip ${table} brief { protocol tcp; l3proto ip; policy = { syn_sent: 1 }; }\n`,
    chain(table, 'forget_local', 'filter hook output priority -140', rules),
    chain(table, 'forget_bridged', 'filter hook prerouting priority -140', rules),
  ].join('');
}

/** Renews the leases of these shortcuts, and ends all others. Fails if the table is gone. */
export function shortcutLeases(table: string, shortcuts: readonly Shortcut[], seconds: number): string {
  const lease = (set: string, key: string | number): string =>
    `add element ip ${table} ${set} { ${key} timeout ${seconds}s }\n`;
  return [
    `flush set ip ${table} open\nflush set ip ${table} alive\n`,
    ...shortcuts.map((each) => lease('alive', wayKey(each)) + (each.isOpen ? lease('open', each.port) : '')),
  ].join('');
}

export function wayRemoval(table: string, ways: readonly Way[]): string {
  return ways
    .flatMap((way) =>
      ['add', 'delete'].map((verb) => `${verb} element ip ${table} known { ${wayKey(way)} }\n`),
    )
    .join('');
}

/** Succeeds even if the table does not exist. */
export function shortcutRemoval(table: string): string {
  return `add table ip ${table}\ndelete table ip ${table}\n`;
}

export function wayKey({ port, to, toPort }: Way): string {
  return `${port} . ${to} . ${toPort}`;
}

/** @param listing the output of `nft list set` */
export function parseWays(listing: string): readonly Way[] {
  return [...listing.matchAll(/(\d+) \. ([\d.]+) \. (\d+)/g)].map(([, port, to = '', toPort]) => ({
    port: Number(port),
    to,
    toPort: Number(toPort),
  }));
}

function chain(table: string, name: string, type: string, rules: readonly string[]): string {
  const lines = [`add chain ip ${table} ${name} { type ${type}; }`, `flush chain ip ${table} ${name}`];
  return [...lines, ...rules.map((rule) => `add rule ip ${table} ${name} ${rule}`), ''].join('\n');
}

function turnsOf({ address, port, to, toPort, bridge, except }: PlacedShortcut): readonly string[] {
  const match = [
    // A container cannot reach itself across the bridge.
    ...(bridge === null ? [] : [`iif ${bridge} ip saddr != ${to}`]),
    ...(except === undefined ? [] : [`ip saddr != { ${except.join(', ')} }`]),
    // The kernel also asks about connections that it first sees midway. Those are the router's.
    `ip daddr ${address} tcp dport ${port} ${IS_SYN}`,
  ].join(' ');
  return [
    `${match} tcp sequence @tried add @detoured { tcp dport } return`,
    `${match} tcp dport @open tcp dport != @detoured add @tried { tcp sequence } dnat to ${to}:${toPort}`,
  ];
}
