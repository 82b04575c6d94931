import { PlatformError } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import type { VolumeRecovery } from '../../interfaces/backups.ts';
import type { View } from '../../ledger/view.ts';

/**
 * The peer that carries out a recovery. An unfinished one stays on its host until the user gives that host up, because
 * starting over erases the writes to the databases that it has opened.
 */
export function recoveringPeer(
  view: View,
  asked: VolumeRecovery & { readonly peer: PeerId },
  isAlive: (peer: PeerId) => boolean,
): PeerId {
  const volume = view.apps.get(asked.app)?.volumes.get(asked.volume);
  if (volume?.recovery === undefined) return asked.peer;
  const { peer } = volume.place;
  if (isAlive(peer)) return peer;
  const host = view.members.get(peer);
  // The stages prove nothing: the host may have opened a database since its last op arrived here.
  if (!volume.ready || host?.state !== 'member' || asked.replaces === peer) return asked.peer;
  throw new PlatformError(
    'unavailable',
    `The recovery of volume "${volume.name}" began on "${host.name}", which is not reachable`,
    {
      hint: `Start that host, then repeat the command. If it is dead too, run \`kith peers:replace ${host.name}\`, which loses the writes made there since the newest backups`,
    },
  );
}
