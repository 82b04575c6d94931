import { isIP } from 'node:net';
import { HOST_ITSELF as HOST } from '../../../../../../src/ledger/published-ports/published-types.ts';
import { isInNetwork } from '../../../../../../src/lib/outside/ip-address.ts';

/** Who can reach a port that Docker binds to `address`. */
export type Reach = {
  readonly tag: 'any' | 'public' | 'private' | 'loopback';
  readonly address: string;
  /** As a value of the routing rule `allow`. Null for everyone. */
  readonly allow: string | null;
};

const TAILSCALE = ['100.64.0.0/10', 'fd7a:115c:a1e0::/48'];
const PRIVATE = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '169.254.0.0/16', 'fc00::/7', 'fe80::/10'];

export function reachOf(address: string): Reach {
  if (/^(?:127\.|\[?::1\]?$|localhost$)/.test(address)) return { tag: 'loopback', address, allow: HOST };
  if (/^[0.:[\]]*$/.test(address)) return { tag: 'any', address, allow: null };
  const plain = address.replace(/^\[|(?:%.*|\])$/g, '');
  if (isIP(plain) === 0 || /^::ffff:/i.test(plain)) return { tag: 'private', address, allow: HOST };
  const isIn = (network: string): boolean => isInNetwork(plain, network);
  if (TAILSCALE.some(isIn)) return { tag: 'private', address, allow: [...TAILSCALE, HOST].join() };
  if (!PRIVATE.some(isIn)) return { tag: 'public', address, allow: null };
  // The file does not give the network's size, so this takes the usual one.
  const network = isIP(plain) === 4 ? plain.replace(/\d+$/, '0/24') : `${plain}/64`;
  return { tag: 'private', address, allow: `${network},${HOST}` };
}

/** Who may reach any of these. */
export function joinedAllow(reaches: readonly Reach[]): string | null {
  if (reaches.length === 0 || reaches.some(({ allow }) => allow === null)) return null;
  return [...new Set(reaches.flatMap(({ allow }) => allow?.split(',') ?? []))].join();
}
