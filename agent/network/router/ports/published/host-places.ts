import { networkInterfaces } from 'node:os';
import type { Places } from './published-range.ts';

/**
 * Published ports listen where apps do, and on floating addresses. Link-local IPv6 addresses are left out: every
 * container adds one.
 * @param host the address of the router's HTTP port
 */
export function hostPlaces(host: string, floating: readonly string[]): Places {
  const all = interfaceAddresses();
  if (host !== '0.0.0.0' && host !== '::')
    return {
      wildcard: null,
      addresses: [host, ...all.filter((each) => floating.includes(each))],
      kept: floating,
    };
  // Node's socket on `::` also accepts IPv4.
  const addresses = all.filter((each) => (host === '::' ? !each.startsWith('fe80:') : !each.includes(':')));
  return { wildcard: host, addresses, kept: floating };
}

function interfaceAddresses(): readonly string[] {
  try {
    const found = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
    return [...new Set(found.map(({ address }) => address))];
  } catch {
    // The process is out of file descriptors.
    return [];
  }
}
