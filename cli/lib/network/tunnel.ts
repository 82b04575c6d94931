import type { ClusterResource } from '../../../src/api/hosts/cluster.ts';
import type { PeerResource } from '../../../src/api/hosts/peer.ts';
import { isPublicAddress } from '../../../src/lib/outside/address-kind.ts';
import { parsePlace } from '../../../src/place.ts';
import type { World } from '../line/world.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';

/** The way to a dashboard that answers only its own host. */
export type Tunnel = {
  /** To run on the computer with the browser. */
  readonly command: string;
  /** The dashboard's address there. */
  readonly base: string;
};

/** Null if some other computer may reach the dashboard directly. */
export function tunnelTo(
  { home, public_api: isPublic }: Pick<ClusterResource, 'home' | 'public_api'>,
  { addresses }: Pick<PeerResource, 'addresses'>,
  env: World['env'],
): Tunnel | null {
  const api = parsePlace(addresses.api ?? '');
  if (isPublic !== false || home?.length !== 0 || api === null) return null;
  const ports = [api.port, parsePlace(addresses.http ?? '')?.port ?? []].flat();
  const user = env['SUDO_USER'] ?? env['DOAS_USER'] ?? env['USER'] ?? 'root';
  const host = isPublicAddress(api.host) ? api.host : 'PUBLIC_ADDRESS';
  return {
    command: `ssh -N ${ports.map((port) => `-L ${port}:localhost:${port}`).join(' ')} ${shellQuote(`${user}@${host}`)}`,
    base: `http://localhost:${api.port}`,
  };
}

export function tunnelLines({ command }: Tunnel): readonly string[] {
  return ['The dashboard is private. To reach it, keep this running on your own computer:', `  ${command}`];
}
