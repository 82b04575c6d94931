import type { NetworkResource } from '../../../src/api/routing/network.ts';
import type { Screen } from '../print/screen.ts';

export function printNetworks(screen: Screen, networks: readonly NetworkResource[]): void {
  if (screen.isJson) return screen.json(networks);
  if (networks.length === 0) {
    screen.line(
      'User-supplied URLs can reach the public internet only. Allow a private network with `kith networks:allow NETWORK`.',
    );
  }
  for (const { network } of networks) screen.line(network);
}
