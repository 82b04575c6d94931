/*
 * Connections to user-supplied URLs go through this file, so that users cannot make the agent reach its own host or a
 * private network. Admins can allow more networks with `kith networks:allow`.
 *
 * - agent/lib/outside/address-kind.ts classifies addresses.
 * - agent/lib/outside/get-url.ts fetches a URL and checks each redirect.
 * - agent/lib/outside/git-address.ts restricts git to the checked addresses.
 * - src/names/secret-url.ts seals the secrets in buildpack URLs and masks them for display.
 */
import { lookup } from 'node:dns';
import type { LookupAddress } from 'node:dns';
import { lookup as lookupAll } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { LookupFunction } from 'node:net';
import { PlatformError } from '../../../src/errors.ts';
import { closedKind, isInNetwork, networksOfThisHost } from './address-kind.ts';

/** Destinations that user-supplied URLs may reach in addition to the public internet. */
export type UrlRules = {
  /** Networks that admins have allowed: `192.168.1.0/24`. */
  readonly allowed: readonly string[];
  /** Allows individual destinations, such as those that were in use before these rules existed. */
  readonly isKnown?: (place: {
    readonly host: string;
    readonly address: string;
    readonly port: number;
  }) => boolean;
};

const WORDS = {
  loopback: 'belongs to this host',
  'link-local': 'is link-local',
  private: 'is in a private network',
  special: 'is not on the public internet',
} as const;

/**
 * Resolves a hostname to its allowed addresses. Connect to these rather than to the hostname, which may resolve
 * differently a moment later.
 * @throws PlatformError `invalid_params` if none is allowed; the hint shows how to allow the first
 */
export async function resolveOutside(
  host: string,
  port: number,
  rules: UrlRules,
): Promise<readonly LookupAddress[]> {
  const name = host.replace(/^\[|\]$/g, '');
  const family = isIP(name);
  const found = family === 0 ? await lookupAll(name, { all: true }) : [{ address: name, family }];
  return openAddresses({ host: name, port }, found, rules);
}

/**
 * Returns a `lookup` function that limits a connection to allowed addresses.
 * @throws PlatformError if `host` is a blocked IP address. It is checked here because Node skips `lookup` for those.
 */
export async function outsideLookup(host: string, port: number, rules: UrlRules): Promise<LookupFunction> {
  if (isIP(host.replace(/^\[|\]$/g, '')) !== 0) await resolveOutside(host, port, rules);
  return (name, { all }, callback) => {
    lookup(name, { all: true }, (failure, found) => {
      try {
        if (failure !== null) throw failure;
        const [first, ...others] = openAddresses({ host: name, port }, found, rules);
        if (first === undefined) throw new Error(`"${name}" has no address`);
        if (all === true) callback(null, [first, ...others]);
        else callback(null, first.address, first.family);
      } catch (error) {
        callback(error instanceof Error ? error : new Error(String(error)), '');
      }
    });
  };
}

/** Returns the allowed addresses. Throws if all are blocked. */
function openAddresses(
  { host, port }: { readonly host: string; readonly port: number },
  found: readonly LookupAddress[],
  { allowed, isKnown }: UrlRules,
): readonly LookupAddress[] {
  const own = networksOfThisHost();
  const open = found.filter(
    ({ address }) =>
      whyClosed(address, own) === null ||
      allowed.some((network) => isInNetwork(address, network)) ||
      isKnown?.({ host, address, port }) === true,
  );
  const [first] = found;
  if (open.length > 0 || first === undefined) return open;
  const address = first.address.split('%')[0];
  throw new PlatformError(
    'invalid_params',
    `Cannot connect to "${host}": its address ${address} ${whyClosed(first.address, own)}`,
    { hint: `An admin can allow it: kith networks:allow ${address}` },
  );
}

function whyClosed(address: string, own: readonly string[]): string | null {
  const kind = closedKind(address);
  if (kind !== null) return WORDS[kind];
  return own.some((network) => isInNetwork(address, network)) ? "is in this host's own network" : null;
}
