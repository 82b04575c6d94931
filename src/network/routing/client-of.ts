/**
 * Normalises a client address for apps. Strips the `::ffff:` prefix that a dual-stack listener adds to IPv4 addresses,
 * and the interface suffix of link-local addresses.
 */
export function plainAddress(address: string): string {
  if (!address.includes(':')) return address;
  return address.replace(/^::ffff:(?=.*\.)|%.*$/g, '');
}

/**
 * Returns the key for per-client limits. IPv6 addresses are grouped by /64, because one client can use that whole range
 * (RFC 6177).
 */
export function clientOf(address: string): string {
  if (!address.includes(':')) return address;
  // Proxies also write `::ffff:192.0.2.1`, or add a port.
  if (address.includes('.')) return /(?<!\d)\d+(?:\.\d+){3}/.exec(address)?.[0] ?? address;
  const [before = '', after] = address.split('::');
  const head = before === '' ? [] : before.split(':');
  if (after === undefined || head.length >= 4) return head.slice(0, 4).join(':');
  const tail = after === '' ? [] : after.split(':');
  const zeros = Array.from({ length: Math.max(0, 8 - head.length - tail.length) }, () => '0');
  return [...head, ...zeros, ...tail].slice(0, 4).join(':');
}

/** A client may use at most half of any shared limit, and an app at most half of a router's capacity. */
export function shareOf(placesMax: number): number {
  return Math.ceil(placesMax / 2);
}
