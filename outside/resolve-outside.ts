import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { bareHost } from '../src/lib/outside/ip-address.ts';
import { allowedAddresses, type UrlRules } from '../src/lib/outside/url-rules.ts';

/**
 * Resolves a hostname to its allowed addresses. Connect to these rather than to the hostname, which may resolve
 * differently a moment later.
 * @param rules null allows every address
 * @throws PlatformError `invalid_params` if none is allowed; errors of the lookup pass through
 */
export async function resolveOutside(
  name: string,
  port: number,
  rules: UrlRules | null,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  signal?.throwIfAborted();
  const host = bareHost(name);
  const found = isIP(host) === 0 ? await addressesOf(host, signal) : [host];
  return rules === null ? found : allowedAddresses({ host, port }, found, rules, networksOfThisHost());
}

/** This host's addresses and IPv6 networks. They may look public, but a home router blocks access from outside. */
export function networksOfThisHost(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((found) =>
    (found ?? []).map(({ address, family, cidr }) =>
      family === 'IPv6' && cidr !== null ? cidr : `${address}/${family === 'IPv6' ? 128 : 32}`,
    ),
  );
}

/** A lookup cannot be cancelled, so an abort only ends the wait. */
async function addressesOf(host: string, signal: AbortSignal | undefined): Promise<readonly string[]> {
  const aborted = Promise.withResolvers<never>();
  const stop = (): void => aborted.reject(signal?.reason);
  signal?.addEventListener('abort', stop);
  try {
    const found = await Promise.race([lookup(host, { all: true }), aborted.promise]);
    return [...new Set(found.map(({ address }) => address))];
  } finally {
    signal?.removeEventListener('abort', stop);
  }
}
