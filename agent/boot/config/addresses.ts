import { networkInterfaces } from 'node:os';
import { isEveryAddress, isLoopback } from '../../../src/place.ts';
import { textOrEmpty } from '../../lib/files/text-or-empty.ts';
import { isInside } from '../../lib/inside-networks.ts';
import type { Advertised } from './advertise.ts';

type Interfaces = ReturnType<typeof networkInterfaces>;

/** An address announced to other peers. `port` is set when a forwarded port leads to the mesh port. */
export type Announced = { readonly host: string; readonly port: number | null };

/**
 * Flags of IPv6 addresses that will soon change, are not yet in use, or are duplicates: IFA_F_TEMPORARY,
 * IFA_F_DADFAILED, IFA_F_DEPRECATED and IFA_F_TENTATIVE from Linux's `if_addr.h`.
 */
const PASSING = 0x01 | 0x08 | 0x20 | 0x40;

/**
 * Peers reject an entire announcement that lists more than 32 addresses, and loopback takes one of them. A host with
 * many VLANs can exceed that. `OWN_MAX` caps interface addresses to leave room for those from `--advertise`.
 */
const TOLD_MAX = 31;
const OWN_MAX = 24;

/**
 * Returns the addresses to announce, the most likely to work first.
 * @param host the listen address
 * @param advertise overrides the interface addresses unless empty
 */
export function announcedAddresses(
  { host, advertise }: { host: string; advertise: readonly Advertised[] },
  interfaces: Interfaces = networkInterfaces(),
  passing: ReadonlySet<string> = passingAddresses(),
): readonly Announced[] {
  const outward = isEveryAddress(host) ? outwardAddresses(interfaces, host === '::', passing) : [host];
  const own = outward.slice(0, OWN_MAX);
  const all = advertise.length === 0 ? (['auto'] as const) : advertise;
  const told = all.flatMap((one) =>
    one === 'auto' ? own.map((each) => ({ host: each, port: null })) : [one],
  );
  return told
    .filter(({ host: name }, i) => told.findIndex((other) => other.host === name) === i)
    .slice(0, TOLD_MAX);
}

/**
 * Returns the interface addresses that other hosts may reach. Excludes loopback, host-internal networks, and link-local
 * or transient IPv6 addresses. IPv4 comes first. Self-assigned addresses (no DHCP server responded) come last.
 */
export function outwardAddresses(
  interfaces: Interfaces,
  withIPv6 = false,
  passing: ReadonlySet<string> = new Set(),
): readonly string[] {
  const found = Object.entries(interfaces)
    .filter(([name]) => !isInside(name))
    .flatMap(([, addresses]) => addresses ?? [])
    .filter(({ internal, address }) => !internal && !isLoopback(address));
  const ipv4 = found.filter(({ family }) => family === 'IPv4').map(({ address }) => address);
  const ipv6 = found
    .filter(({ family, address }) => family === 'IPv6' && !/^fe[89ab]/.test(address) && !passing.has(address))
    .map(({ address }) => address);
  const isSelfGiven = (address: string): boolean => address.startsWith('169.254.');
  return [
    ...ipv4.filter((address) => !isSelfGiven(address)),
    ...(withIPv6 ? ipv6 : []),
    ...ipv4.filter(isSelfGiven),
  ];
}

/** The address at which local programs reach a server listening on `host`. */
export function localHost(host: string): string {
  return isEveryAddress(host) ? '127.0.0.1' : host;
}

/** This host's transient IPv6 addresses, in Node's notation. */
function passingAddresses(): ReadonlySet<string> {
  const table = textOrEmpty('/proc/net/if_inet6');
  return new Set(
    table.split('\n').flatMap((line) => {
      const [digits, , , , flags] = line.split(/\s+/);
      if (digits === undefined || flags === undefined || (Number.parseInt(flags, 16) & PASSING) === 0)
        return [];
      return [new URL(`http://[${digits.replace(/(.{4})(?!$)/g, '$1:')}]`).hostname.slice(1, -1)];
    }),
  );
}
