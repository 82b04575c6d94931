import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import type { PeerResource } from '../../src/api/hosts/peer.ts';

export type Health = { readonly state: string; readonly up: number; readonly wanted: number };

/** Counts a slot once while two dynos overlap in it. */
export function healthOf(app: AppOverview, peers: readonly PeerResource[]): Health {
  const serving = servingDynos(app, peers);
  let [up, wanted] = [0, 0];
  for (const { type, quantity } of app.formation) {
    const slots = new Set(serving.filter((dyno) => dyno.type === type).map(({ name }) => name));
    up += Math.min(slots.size, quantity);
    wanted += quantity;
  }
  return { state: stateOf(app, up, wanted), up, wanted };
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

function stateOf(app: AppOverview, up: number, wanted: number): string {
  if (app.maintenance) return 'maintenance';
  if (app.formation.length === 0) return app.release_failed === true ? 'release failed' : 'not deployed';
  if (wanted === 0) return 'stopped';
  if (app.database_down === true) return 'database down';
  if (app.release_errors !== undefined && (up > 0 || app.idle === true)) return 'errors';
  if (app.release_failed === true && (up > 0 || app.idle === true)) return 'release failed';
  if (app.idle === true) return 'idle';
  if (up === wanted) return app.awaits_answer === true ? 'starting' : 'up';
  if (app.dynos.some(({ state, one_off }) => state === 'starting' && one_off !== true)) return 'starting';
  return up === 0 ? 'down' : 'degraded';
}
