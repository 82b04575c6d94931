import { BlockList, isIP } from 'node:net';
import { networkInterfaces } from 'node:os';

type Kind = 'loopback' | 'link-local' | 'private' | 'special';

/** IANA's special-purpose registries: https://www.iana.org/assignments/iana-ipv4-special-registry/ */
const IPV4: readonly (readonly [network: string, kind: Kind])[] = [
  ['127.0.0.0/8', 'loopback'],
  ['169.254.0.0/16', 'link-local'],
  ['10.0.0.0/8', 'private'],
  ['172.16.0.0/12', 'private'],
  ['192.168.0.0/16', 'private'],
  // Carrier-grade NAT and Tailscale.
  ['100.64.0.0/10', 'private'],
  ['0.0.0.0/8', 'special'],
  ['192.0.0.0/24', 'special'],
  ['192.0.2.0/24', 'special'],
  ['192.88.99.0/24', 'special'],
  ['198.18.0.0/15', 'special'],
  ['198.51.100.0/24', 'special'],
  ['203.0.113.0/24', 'special'],
  ['224.0.0.0/3', 'special'],
];
const IPV6: readonly (readonly [network: string, kind: Kind])[] = [
  ['::1/128', 'loopback'],
  ['fe80::/10', 'link-local'],
  ['fc00::/7', 'private'],
  ['fec0::/10', 'private'],
  ['2001::/23', 'special'],
  ['2001:db8::/32', 'special'],
  ['3fff::/20', 'special'],
];
const PUBLIC_IPV6 = '2000::/3';
/** IPv6 networks that embed an IPv4 address (NAT64, IPv4-mapped, 6to4), each with the byte offset of that address. */
const IPV4_INSIDE = [
  ['64:ff9b::/96', 12],
  ['::ffff:0:0/96', 12],
  ['2002::/16', 2],
] as const;

/** Classifies an address that URLs may not reach by default. Returns null for a public address. */
export function closedKind(address: string): Kind | null {
  if (isIP(address) === 4) return IPV4.find(([network]) => isInNetwork(address, network))?.[1] ?? null;
  const inner = IPV4_INSIDE.find(([network]) => isInNetwork(address, network));
  if (inner !== undefined) return closedKind(ipv4In(address, inner[1]));
  const kind = IPV6.find(([network]) => isInNetwork(address, network))?.[1];
  return kind ?? (isInNetwork(address, PUBLIC_IPV6) ? null : 'special');
}

/** This host's addresses and IPv6 networks. They may look public, but a home router blocks access from outside. */
export function networksOfThisHost(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((found) =>
    (found ?? []).map(({ address, family, cidr }) =>
      family === 'IPv6' && cidr !== null ? cidr : `${address}/${family === 'IPv6' ? 128 : 32}`,
    ),
  );
}

/** @param network a single address or a CIDR block, such as `192.168.1.0/24` */
export function isInNetwork(address: string, network: string): boolean {
  const [base = '', length] = network.split('/');
  const family = isIP(base);
  // BlockList also matches IPv4 against IPv4-mapped IPv6 addresses, so compare the families first.
  if (family === 0 || family !== isIP(address)) return false;
  const name = family === 4 ? 'ipv4' : 'ipv6';
  const list = new BlockList();
  list.addSubnet(base, length === undefined ? (family === 4 ? 32 : 128) : Number(length), name);
  return list.check(address, name);
}

function ipv4In(address: string, at: number): string {
  const bytes = bytesOf(address);
  return bytes.slice(at, at + 4).join('.');
}

function bytesOf(address: string): readonly number[] {
  // URL normalizes the address to hexadecimal groups with at most one `::`.
  const [head = '', tail] = new URL(`http://[${address.split('%')[0]}]/`).hostname.slice(1, -1).split('::');
  const groups = (text: string): string[] => (text === '' ? [] : text.split(':'));
  const [before, after] = [groups(head), groups(tail ?? '')];
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => '0');
  return [...before, ...zeros, ...after].flatMap((group) => {
    const value = Number.parseInt(group, 16);
    return [value >> 8, value & 0xff];
  });
}
