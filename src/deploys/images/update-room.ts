import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import { reserveMiB } from '../../lib/limits/disk-reserve.ts';
import { NoRoom } from '../../lib/limits/no-room.ts';

const MIB = 1024 ** 2;
/** Layers unpack to about 2.5 times their size, and Docker holds both their tars and their files. */
const IN_DOCKER_TIMES = 5;

/**
 * A registry does not say what an image unpacks to, so this assumes that all layers of the current one are replaced.
 * @param puller the host that downloads the update
 * @throws NoRoom if that would take the reserve of the puller, or of a host that runs the app
 */
export function mustFitUpdate(
  app: Pick<App, 'id' | 'name'>,
  { bytes, layers = [] }: Pick<SlugRef, 'bytes' | 'layers'>,
  peers: readonly PeerStatus[],
  puller: PeerId,
): void {
  const packedBytes = layers.reduce((sum, layer) => sum + layer.bytes, bytes);
  for (const { peer, verdict, facts } of peers) {
    if (verdict !== 'alive' || facts?.disk === undefined) continue;
    const runsApp = facts.dynos.some((dyno) => dyno.app === app.id);
    if (!runsApp && peer !== puller) continue;
    const times = 1 + (runsApp && facts.docker?.hasOwnDisk !== true ? IN_DOCKER_TIMES : 0);
    const need = {
      action: `update the image of "${app.name}"`,
      dir: facts.name,
      bytes: times * packedBytes,
      isChore: true,
    };
    const keptMiB = reserveMiB(facts.disk.totalMiB);
    if (need.bytes / MIB + keptMiB > facts.disk.freeMiB)
      throw new NoRoom(need, keptMiB, facts.disk.freeMiB * MIB, `on "${facts.name}"`);
  }
}
