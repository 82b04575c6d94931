import { type AddressInfo, createServer } from 'node:net';
import { once } from 'node:events';

/**
 * Returns the configured port. If that is 0, reuses the last run's port if it is free, so that other peers can still
 * find this one.
 */
export async function pickPort(host: string, wanted: number, last: number | undefined): Promise<number> {
  if (wanted !== 0 || last === undefined) return wanted;
  return await freePort(host, last);
}

/** `::` covers both IPv6 and IPv4. Falls back to `0.0.0.0` on hosts without IPv6. */
export async function listenable(host: string): Promise<string> {
  if (host !== '::') return host;
  return (await freePort(host)) === 0 ? '0.0.0.0' : host;
}

/** Returns `port`, or by default any unused one. Returns 0 if listening on `host` fails. */
export async function freePort(host: string, port: number = 0): Promise<number> {
  const probe = createServer();
  try {
    probe.listen(port, host);
    await once(probe, 'listening');
    return (probe.address() as AddressInfo).port;
  } catch {
    return 0;
  } finally {
    probe.close();
  }
}

/** The TCP port of a multiaddr, or 0 if it has none. */
export function portOf(multiaddr: string): number {
  return Number(/\/tcp\/(\d+)/.exec(multiaddr)?.[1] ?? 0);
}
