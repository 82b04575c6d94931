import { oneOffVolumes, whyVolumeWaits } from '../../../src/dynos/placement/slot-volumes.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { RELEASE_TYPE } from '../../../src/ledger/releases/release-status.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { mountedByOneOff } from '../../../src/ledger/volumes/lent-volumes.ts';
import { hostOfPreviousRelease } from '../../../src/previous-release.ts';

/** Says what keeps a release command from its volumes, or null. */
export function releaseVolumeNotice(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  slug: SlugRef,
): string | null {
  const dyno = { app, type: RELEASE_TYPE, slug };
  const why = whyVolumeWaits(oneOffVolumes(view, peers, dyno), peers);
  if (why !== null) return `The release command waits for up to five minutes, because its ${why}.`;
  const older = hostOfPreviousRelease(peers);
  if (older === undefined) return null;
  const now = mountedByOneOff(view, dyno, false);
  const lacked = mountedByOneOff(view, dyno, true).find(({ path }) =>
    now.every((each) => each.path !== path),
  );
  return lacked === undefined
    ? null
    : `Until you upgrade Kith on "${older}", the release command's writes to ${lacked.path} are lost.`;
}
