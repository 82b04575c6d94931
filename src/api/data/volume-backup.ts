import { notFound } from '../../errors.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { backupsInReach } from '../../ledger/reach.ts';
import type { View } from '../../ledger/view.ts';
import type { Backup } from '../../ledger/volumes/volume-types.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { appRef, type AppRef } from '../app.ts';
import { peerRef, type PeerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

/** A backup stored on a peer. Its volume may no longer exist. */
export type VolumeBackupResource = {
  readonly id: string;
  readonly app: AppRef;
  readonly volume: { readonly id: string; readonly name: string };
  readonly bytes: number;
  /** The peer chosen to store it. */
  readonly peer: PeerRef;
  /** Live peers that have a copy. A restore needs at least one. */
  readonly held_by: readonly PeerRef[];
  readonly created_at: string;
};

export function volumeBackupResource(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  backup: Backup,
): VolumeBackupResource {
  return {
    id: backup.id,
    app: appRef(app),
    volume: { id: backup.volume, name: backup.name },
    bytes: backup.bytes,
    peer: peerRef(view, backup.peer),
    held_by: peers
      .filter(({ verdict, facts }) => verdict === 'alive' && facts?.blobs.includes(backup.archive))
      .map(({ peer }) => peerRef(view, peer)),
    created_at: isoTime(backup.hlc.ms),
  };
}

/** @throws PlatformError `not_found`, also if newer backups have displaced this one */
export function mustFindBackup(app: App, id: string): Backup {
  const found = backupsInReach(app).find((backup) => backup.id === id.toLowerCase());
  if (found !== undefined) return found;
  throw notFound(
    'backup',
    `Couldn't find the backup "${id}" of "${app.name}".`,
    'List all copies with `kith backups`, and delete one with `kith backups:destroy BACKUP`',
  );
}
