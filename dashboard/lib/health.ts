import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import type { PeerResource } from '../../src/api/hosts/peer.ts';

type DynoCount = { readonly up: number; readonly wanted: number };

/** Counts a slot once while two dynos overlap in it. */
export function countDynos(app: AppOverview, peers: readonly PeerResource[]): DynoCount {
  const serving = servingDynos(app, peers);
  let [up, wanted] = [0, 0];
  for (const { type, quantity } of app.formation) {
    const slots = new Set(serving.filter((dyno) => dyno.type === type).map(({ name }) => name));
    up += Math.min(slots.size, quantity);
    wanted += quantity;
  }
  return { up, wanted };
}

/** Leaves out one-offs, followers, standbys, and dynos on unreachable hosts. */
export function servingDynos(app: AppOverview, peers: readonly PeerResource[]): AppOverview['dynos'] {
  const silent = new Set(peers.filter(({ state }) => state === 'unreachable').map(({ id }) => id));
  return app.dynos.filter(
    ({ state, peer, role, one_off, standby }) =>
      state === 'up' && one_off !== true && standby !== true && role !== 'follower' && !silent.has(peer.id),
  );
}

export const isScaledUp = ({ formation }: AppOverview): boolean =>
  formation.some(({ quantity }) => quantity > 0);
