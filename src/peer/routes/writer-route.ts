import { REPLICATION_TYPE } from '../../lib/databases/takes-orders.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { replicatedFor } from '../../ledger/volumes/roles.ts';
import type { InternalPortRoute } from '../../network/routing/table.ts';
import { upTargets, type RouteCandidate } from './route-targets.ts';

/**
 * The route to a server whose volume has roles, or null for any other port. Clients reach only an open primary. The
 * follower also reaches a closed one, since that waits for it.
 */
export function writerRoute(
  app: App,
  type: string,
  dynos: readonly RouteCandidate[],
): InternalPortRoute | null {
  const isFollower = type === REPLICATION_TYPE;
  const volume = isFollower
    ? app.volumes.values().find(({ roles }) => roles !== undefined)
    : replicatedFor(app, type);
  if (volume?.roles === undefined || volume.mount === null) return null;
  const { primary, epoch } = volume.roles;
  const serving = dynos.filter(({ target, replica }) => {
    if (target.peer !== primary.peer || replica?.role !== 'primary' || replica.epoch !== epoch) return false;
    return replica.isOpen || (isFollower && replica.state === 'leading');
  });
  const wanted = Math.min(1, app.formation.get(volume.mount.type)?.quantity ?? 0);
  return { app: app.id, type, wanted, starting: false, up: upTargets(serving), writer: primary.peer };
}
