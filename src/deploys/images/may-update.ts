import { runningJob } from '../../ledger/restore-points/points.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isOnTrial, isRestoring } from '../../ledger/images/image-trial.ts';
import { runningImage } from '../../ledger/images/running-image.ts';
import type { View } from '../../ledger/view.ts';
import { boundHosts } from './image-hosts.ts';
import { heldRelease } from '../../ledger/outcomes/fallback.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';

/**
 * Whether this peer may update the app's image now. A peer that is cut off from most hosts, or from the app's own,
 * may have missed a rollback, and its release would win the merge.
 */
export function mayUpdate(view: Pick<View, 'apps'>, app: App, peers: readonly PeerStatus[]): boolean {
  return (
    app.imageUpdates?.isAutomatic === true &&
    app.imageUpdates.image === runningImage(app)?.origin.image &&
    app.canary === null &&
    !hasHeldConfig(app) &&
    !isOnTrial(app) &&
    !isRestoring(app) &&
    runningJob(app) === null &&
    app.heads.every((head) => app.releases.get(head)?.status !== 'pending') &&
    isInTouch(view, app, peers)
  );
}

/** Whether this peer reaches half of the hosts, and those that the app is tied to. */
export function isInTouch(view: Pick<View, 'apps'>, app: App, peers: readonly PeerStatus[]): boolean {
  const alive = peers.filter(({ verdict }) => verdict === 'alive').map(({ peer }) => peer);
  return alive.length * 2 >= peers.length && boundHosts(view, app).every((peer) => alive.includes(peer));
}

/** An update would inherit config that has failed, and its undo would discard that config unasked. */
function hasHeldConfig(app: App): boolean {
  const serving = currentRelease(app)?.config;
  return [...(heldRelease(app)?.config ?? [])].some(([key, { by }]) => serving?.get(key)?.by !== by);
}
