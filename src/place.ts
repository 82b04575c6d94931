/** A hostname or IP address (without brackets), and a TCP port. */
export type Place = { readonly host: string; readonly port: number };

/** `10.0.0.2:6001`, `[fd00::2]:6001`, `home.example.org:6001`. */
export function formatPlace({ host, port }: Place): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Inverse of `formatPlace`; null for anything else. */
export function parsePlace(text: string): Place | null {
  const match = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  return host === undefined ? null : { host, port: Number(match?.[3]) };
}

/**
 * Extracts host and port from a libp2p multiaddr such as `/ip4/10.0.0.2/tcp/6001`. Returns null for other forms, such
 * as relayed addresses.
 */
export function placeOfMultiaddr(text: string): Place | null {
  if (text.includes('/p2p-circuit')) return null;
  const match = /^\/(?:ip4|ip6|dns4|dns6|dns)\/([^/]+)\/tcp\/(\d{1,5})(?:\/|$)/.exec(text);
  return match?.[1] === undefined ? null : { host: match[1], port: Number(match[2]) };
}

export function multiaddrOfPlace({ host, port }: Place): string {
  const kind = host.includes(':') ? 'ip6' : /^[\d.]+$/.test(host) ? 'ip4' : 'dns';
  return `/${kind}/${host}/tcp/${port}`;
}

export function isLoopback(host: string): boolean {
  return host === '::1' || host === 'localhost' || /^127\.[\d.]+$/.test(host);
}

/** Drops loopback multiaddrs, unless there are no others, as on a host without a network. */
export function withoutLoopback(addrs: readonly string[]): readonly string[] {
  const outward = addrs.filter((addr) => !isLoopback(placeOfMultiaddr(addr)?.host ?? ''));
  return outward.length === 0 ? addrs : outward;
}

/** Whether a listener on `host` accepts connections to every address of its family. `::` includes IPv4. */
export function isEveryAddress(host: string): boolean {
  return host === '::' || host === '0.0.0.0';
}
