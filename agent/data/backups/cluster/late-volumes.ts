/* Fetches the volumes that a restored cluster still awaits (src/ledger/volumes/awaited-volumes.ts). */
import { isoTime } from '../../../../src/lib/text/iso-time.ts';
import type { AppVolume } from '../../../../src/data/backups/obstacles.ts';
import { olderBackups } from '../../../../src/data/backups/plan-restore.ts';
import { findAwaitedBackup, inOrderOfSize } from '../../../../src/data/backups/restore-order.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import { shortBackupId } from '../../../../src/ledger/backups/describe-backup.ts';
import type { StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { awaitedVolumes } from '../../../../src/ledger/volumes/awaited-volumes.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { isNoSpace } from '../../../lib/files/no-space.ts';
import type { BackupParts } from '../parts.ts';
import { untilReady } from '../recover-volume.ts';
import { SiteClient } from '../sites/site-client.ts';
import { filesWithDeleted } from './deleted-files.ts';
import { originOf } from '../copies/unpack-copy.ts';
import { scheduledCopy } from '../../../../src/ledger/backups/copies.ts';
import { listTarget } from './search-target.ts';

export type LateOptions = {
  /** Whether the user accepts older backups of what cannot be read. */
  readonly isPartial: () => Promise<boolean>;
  /** Stores a sentence for the user. */
  readonly note: (text: string) => Promise<void>;
};

const WATCH_MS = 1_000;

export function awaitedHere({ localPeer }: BackupParts): readonly AppVolume[] {
  return awaitedVolumes(localPeer.view()).filter(({ volume }) => writerOf(volume) === localPeer.self);
}

/** A circle that fails does not hold up the larger ones. */
export async function fetchLateVolumes(parts: BackupParts, options: LateOptions): Promise<void> {
  const failures: unknown[] = [];
  const circles = inOrderOfSize(
    parts.localPeer.view(),
    awaitedHere(parts),
    ({ volume }) => volume.awaited?.bytes ?? 0,
  );
  for (const { volumes } of circles) {
    try {
      for (const owned of volumes)
        await whileAwaited(parts, owned, (own) => fetchVolume(own, owned, options));
      for (const owned of volumes) if (isStillAwaited(parts, owned)) await untilReady(parts, owned);
    } catch (error) {
      parts.closing.throwIfAborted();
      failures.push(error);
    }
  }
  if (failures.length > 0) throw failures[0];
}

function isStillAwaited(parts: BackupParts, { volume }: AppVolume): boolean {
  return awaitedHere(parts).some((each) => each.volume.id === volume.id);
}

/** Ends the work if the user destroys the volume or its app. It only reads the target, which the original cluster may still use. */
async function whileAwaited(
  parts: BackupParts,
  owned: AppVolume,
  work: (parts: BackupParts) => Promise<void>,
): Promise<void> {
  if (!isStillAwaited(parts, owned)) return;
  const gone = new AbortController();
  using _ = setInterval(() => isStillAwaited(parts, owned) || gone.abort(), WATCH_MS);
  try {
    await work({
      ...parts,
      restoring: parts.localPeer.view(),
      closing: AbortSignal.any([parts.closing, gone.signal]),
    });
  } catch (error) {
    if (isStillAwaited(parts, owned)) throw error;
  }
}

async function fetchVolume(
  parts: BackupParts,
  owned: AppVolume,
  { isPartial, note }: LateOptions,
): Promise<void> {
  const { localPeer, volumes } = parts;
  const { app, volume } = owned;
  const [view, ref, name] = [
    localPeer.view(),
    { app: app.id, volume: volume.id },
    `"${volume.name}" of "${app.name}"`,
  ];
  const planned = (volume.awaited?.backups ?? []).map((each) => findAwaitedBackup(view, volume.id, each));
  const [files, ...earlier] = planned;
  // The volume was staged before the cluster started, and only waits for its circle.
  if (planned.length === 0) return;
  if (files === undefined)
    throw new PlatformError('conflict', `Cannot restore ${name}: its backup was deleted`, {
      hint: 'Restore the cluster again, with an empty data directory',
    });
  const { target } = files.schedule;
  // The agent's restart has cut the link.
  if (target.type === 'site') await new SiteClient(parts, target.name, parts.closing).untilBack();
  const giveUp = async (backup: StoredBackup, cause: unknown): Promise<void> => {
    parts.closing.throwIfAborted();
    const what = `${name} in ${backup.file.name}`;
    const listing = await listTarget(parts, target).catch(() => null);
    // An unplugged disk and a full one say nothing about the backup.
    if (target.type === 'directory' && listing?.sizes.has(backup.file.name ?? '') !== true)
      throw new PlatformError(
        'unavailable',
        `Cannot restore ${name}: "${target.path}" no longer has ${backup.file.name}`,
        {
          hint: 'Connect its disk, mount it at the same path, and repeat the command. The apps that are back keep running',
          cause,
        },
      );
    const isDamage = listing?.sizes.has(backup.file.name ?? '') === true && !isFull(cause);
    if (isDamage && (await isPartial())) return note(`Cannot read ${what}: ${explain(cause)}`);
    throw new PlatformError('unavailable', `Cannot restore ${what}: ${explain(cause)}`, {
      hint: `The apps that are back keep running. Fix the cause, and repeat the command to continue${isDamage ? '. Add --partial to use older backups of what cannot be read' : ''}`,
      cause,
    });
  };
  for (const backup of [files, ...olderBackups(view, owned, files)]) {
    let reading = backup;
    const arrive = async (extras: readonly StoredBackup[]): Promise<boolean> => {
      const fill = filesWithDeleted(parts, volume.id, backup, extras, (each) => (reading = each));
      try {
        await volumes.restores.arrive(ref, fill, originOf(scheduledCopy(backup), volume.id));
        return true;
      } catch (cause) {
        await giveUp(reading, cause);
        return extras.includes(reading) && arrive(extras.filter((each) => each !== reading));
      }
    };
    if (!(await arrive(backup === files ? earlier.flatMap((each) => each ?? []) : []))) continue;
    if (backup === files) return;
    return note(
      `Restored ${name} from the older backup ${shortBackupId(backup.run)} of ${isoTime(backup.run.at)}, so its databases may name missing files`,
    );
  }
  await note(`The backup lacks the volume ${name}`);
  await localPeer.command({ type: 'volume.return', ...ref, by: localPeer.self }, BY_KITH);
}

function isFull(error: unknown): boolean {
  return isNoSpace(error) || (error instanceof PlatformError && error.code === 'disk_full');
}
