import { bareHost, ipBytes, isInNetwork, portOf } from './ip-address.ts';

export type Env = Readonly<Record<string, string | undefined>>;

/**
 * The proxy that the environment names for a URL, of any kind: git also speaks SOCKS. As in curl, lower case wins,
 * `all_proxy` is the default, and a proxy without a scheme speaks HTTP.
 */
export function proxyFor(url: URL, env: Env): URL | null {
  if (!/^https?:$/.test(url.protocol)) return null;
  const read = (name: string): string => (env[name] || env[name.toUpperCase()] || '').trim();
  const text = read(`${url.protocol.slice(0, -1)}_proxy`) || read('all_proxy');
  const host = withoutFinalDot(bareHost(url.hostname));
  if (text === '') return null;
  const entries = read('no_proxy')
    .toLowerCase()
    .split(/[\s,]+/);
  if (entries.some((entry) => isListed(host, portOf(url), entry))) return null;
  return URL.parse(text.includes('://') ? text : `http://${text}`);
}

/**
 * Matches an entry of `no_proxy` if curl or Go would: `*`, a domain with its subdomains, an address or a CIDR block.
 * Both compare addresses only with a URL that has one, and only Go accepts a port or `*.`.
 */
function isListed(host: string, port: number, entry: string): boolean {
  if (entry === '*') return true;
  const [, name = entry, onlyPort] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (onlyPort !== undefined && Number(onlyPort) !== port) return false;
  if (ipBytes(host) !== null) return isInNetwork(host, name.replace(/[[\]]/g, ''));
  const domain = withoutFinalDot(name);
  if (domain.startsWith('*.')) return host.endsWith(domain.slice(1));
  return domain !== '' && `.${host}`.endsWith(`.${domain.replace(/^\./, '')}`);
}

function withoutFinalDot(name: string): string {
  return name.replace(/\.$/, '');
}
