const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/;

/** The 4 or 16 bytes of an IP address, or null for other text. A zone, such as `%eth0`, is ignored. */
export function ipBytes(address: string): readonly number[] | null {
  if (IPV4.test(address)) return address.split('.').map(Number);
  const [bare = ''] = address.split('%');
  // URL normalizes the address to hexadecimal groups with at most one `::`.
  const url = /^[\da-f:.]+$/i.test(bare) ? URL.parse(`http://[${bare}]/`) : null;
  if (url === null) return null;
  const [head = '', tail = ''] = url.hostname.slice(1, -1).split('::');
  const groups = (text: string): string[] => (text === '' ? [] : text.split(':'));
  const [before, after] = [groups(head), groups(tail)];
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => '0');
  return [...before, ...zeros, ...after].flatMap((group) => {
    const value = Number.parseInt(group, 16);
    return [value >> 8, value & 0xff];
  });
}

/** @param network a single address or a CIDR block, such as `192.168.1.0/24`. It matches only its own family. */
export function isInNetwork(address: string, network: string): boolean {
  const [base = '', length] = network.split('/');
  const [wanted, found] = [ipBytes(base), ipBytes(address)];
  if (wanted === null || found?.length !== wanted.length || !/^\d+$/.test(length ?? '0')) return false;
  const bits = length === undefined ? wanted.length * 8 : Number(length);
  return wanted.every((byte, at) => {
    const ignored = 8 - Math.min(8, Math.max(0, bits - at * 8));
    return byte >> ignored === (found[at] ?? 0) >> ignored;
  });
}

/** Removes the brackets that a URL puts around an IPv6 address. */
export function bareHost(host: string): string {
  return host.replace(/^\[|\]$/g, '');
}

const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443, 'git:': 9418 };

/** The URL's port, or its protocol's default. */
export function portOf({ port, protocol }: URL): number {
  return port === '' ? (DEFAULT_PORTS[protocol] ?? 0) : Number(port);
}
