import { peerRef } from '../../../../src/api/peer-names.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { DataSource } from '../../../../src/interfaces/backups.ts';
import type { VolumeRef } from '../../../../src/interfaces/volumes.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { type MirrorStatus, mirrorStatus } from '../../../../src/lib/reports/mirror-status.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { anyReply } from '../../../lib/peer-service/service.ts';
import { askBackupPeer } from '../backup-service.ts';
import { type BackupParts, RESTIC_MS, isPeerAlive, ownedVolume } from '../parts.ts';
import { filesOf, originOf, pathOf } from './unpack-copy.ts';

/** A peer whose agent has just restarted is redialled within this time. */
const LINK_MS = 10_000;
/** Short because a user is waiting, and a large volume can take hours. */
const MIRRORED_MS = 30_000;

/** Lets the volume's host read the copy itself. */
export async function restoreVolume(
  parts: BackupParts,
  source: DataSource,
  ref: VolumeRef,
  path: string | null,
): Promise<void> {
  const { localPeer, closing } = parts;
  const { app, volume } = ownedVolume(parts, ref);
  const writer = writerOf(volume);
  if (writer === localPeer.self) return restoreHere(parts, source, ref, path);
  const host = peerRef(localPeer.view(), writer).name;
  if (!(await localPeer.when(() => isPeerAlive(parts, writer), { withinMs: LINK_MS, signal: closing })))
    throw new PlatformError(
      'unavailable',
      `Cannot restore volume "${volume.name}": its host "${host}" is not reachable`,
      {
        hint: `If that host is dead, run \`kith volumes:recover ${volume.name} -a ${app.name}\``,
      },
    );
  const from =
    source.kind === 'upload' || source.kind === 'manual'
      ? { blob: source.blob, peer: source.peer }
      : source.id;
  await askBackupPeer(parts, writer, { do: 'restore', ...ref, from, path }, anyReply, RESTIC_MS);
}

export async function restoreHere(
  parts: BackupParts,
  source: DataSource,
  ref: VolumeRef,
  path: string | null,
): Promise<void> {
  const { restores } = parts.volumes;
  const key = 'blob' in source ? source.blob : source.id;
  await changeAndMirror(parts, ref, () =>
    path === null
      ? restores.replaceAll(ref, key, filesOf(parts, source, ref.volume), originOf(source, ref.volume))
      : restores.replacePaths(ref, `${key} ${path}`, pathOf(parts, source, ref.volume, path)),
  );
}

/**
 * A promotion before the next round would undo a change. If the round fails or is late, the change still stands.
 * @returns false if the volume has a mirror that may lack the change
 */
export async function changeAndMirror(
  parts: BackupParts,
  ref: VolumeRef,
  change: () => Promise<void>,
): Promise<boolean> {
  const { localPeer, mirrors, closing, log } = parts;
  const before = mirrorNow(parts, ref);
  await change();
  if (before?.isReachable !== true) return before === null;
  const late = pause(MIRRORED_MS, AbortSignal.any([closing])).then(() => false);
  // A whole restore resets the mirror's roles.
  const isPlaced = (): boolean => mirrorNow(parts, ref) !== null;
  if (!(await localPeer.when(isPlaced, { withinMs: MIRRORED_MS, signal: closing }))) return false;
  return Promise.race([mirrors.refresh(ref, closing).then(() => true), late]).catch((err: unknown) => {
    log.info({ volume: ref.volume, err }, 'failed to send a change to the mirror');
    return false;
  });
}

function mirrorNow({ localPeer }: BackupParts, ref: VolumeRef): MirrorStatus | null {
  const volume = localPeer.view().apps.get(ref.app)?.volumes.get(ref.volume);
  return volume === undefined ? null : mirrorStatus(localPeer.peers(), volume);
}
