import { PlatformError } from '../../errors.ts';
import { closedKind } from './address-kind.ts';
import { isInNetwork } from './ip-address.ts';

export type Destination = { readonly host: string; readonly port: number };

/** Destinations that user-supplied URLs may reach in addition to the public internet. */
export type UrlRules = {
  /** Networks that admins have allowed: `192.168.1.0/24`. */
  readonly allowed: readonly string[];
  /** Allows individual destinations, such as those that were in use before these rules existed. */
  readonly isKnown?: (place: Destination & { readonly address: string }) => boolean;
  /** A proxy may resolve any hostname, where these rules cannot see it. For admins' URLs, and those that git opens. */
  readonly trustsProxy?: boolean;
};

const WORDS = {
  loopback: 'belongs to this host',
  'link-local': 'is link-local',
  private: 'is in a private network',
  special: 'is not on the public internet',
} as const;

/**
 * Keeps the allowed ones of a host's addresses.
 * @param own this host's networks
 * @throws PlatformError `invalid_params` if none is allowed; the hint shows how to allow the first
 */
export function allowedAddresses(
  { host, port }: Destination,
  found: readonly string[],
  { allowed, isKnown }: UrlRules,
  own: readonly string[],
): readonly string[] {
  const open = found.filter(
    (address) =>
      whyClosed(address, own) === null ||
      allowed.some((network) => isInNetwork(address, network)) ||
      isKnown?.({ host, address, port }) === true,
  );
  const [first] = found;
  if (open.length > 0 || first === undefined) return open;
  const address = first.split('%')[0];
  throw new PlatformError(
    'invalid_params',
    `Cannot connect to "${host}": its address ${address} ${whyClosed(first, own)}`,
    { hint: `An admin can allow it: kith networks:allow ${address}` },
  );
}

/** Whether an address is on this host or in a private network, where a proxy would reach another server or none. */
export function isNear(address: string, own: readonly string[]): boolean {
  const kind = closedKind(address);
  return (kind !== null && kind !== 'special') || own.some((network) => isInNetwork(address, network));
}

function whyClosed(address: string, own: readonly string[]): string | null {
  const kind = closedKind(address);
  if (kind !== null) return WORDS[kind];
  return own.some((network) => isInNetwork(address, network)) ? "is in this host's own network" : null;
}
