import { hash } from 'node:crypto';
import { historyStoreIds } from '../../../../src/data/backups/backup-names.ts';
import { type VolumeRestore, planRestore, sourceKey } from '../../../../src/data/backups/plan-restore.ts';
import type { Succession } from '../../../../src/data/backups/restored-ledger.ts';
import { explain } from '../../../../src/errors.ts';
import type { Period } from '../../../../src/data/wal-history/span-types.ts';
import type { VolumeId } from '../../../../src/ids.ts';
import { scheduledCopy } from '../../../../src/ledger/backups/copies.ts';
import { isSamePlace } from '../../../../src/ledger/backups/describe-backup.ts';
import { snapshotsOf } from '../../../../src/ledger/backups/snapshots.ts';
import { isPointSchedule } from '../../../../src/ledger/backups/point-schedules.ts';
import { type StoredBackup, storedBackups } from '../../../../src/ledger/backups/stored-backups.ts';
import { keepsHistory } from '../../../../src/ledger/wal-history/history-duties.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { VolumeAbsent } from '../copies/read-copy.ts';
import { originOf } from '../copies/unpack-copy.ts';
import { StoreFiles } from '../wal-history/store-files.ts';
import { readCatalogue } from '../wal-history/store-keeper.ts';
import { type BackupParts, POSTGRESQL_SERVICE, serversIn } from '../parts.ts';
import { filesWithDeleted } from './deleted-files.ts';
import { type Listing, unreadable } from './search-target.ts';
import { takeBlob } from './unpack-cluster.ts';
import { blobsInSnapshot } from './whole-archive.ts';
import { lateVolumes } from '../../../../src/data/backups/restore-order.ts';
import type { Awaited } from '../../../../src/ledger/volumes/recovery-types.ts';
import { measureSnapshot } from '../restic/continue-restore.ts';
import { locateSnapshot, withRestic } from '../restic/restic.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

/** Receives what the restore is doing, for the user. */
export type OnStep = (step: string) => void;

export type DataRestore = {
  /** The restored cluster, with the backups that were found. */
  readonly view: View;
  readonly listing: Listing;
  /** The name of the cluster's archive, and the staged copies of the volumes in it. */
  readonly own: string;
  readonly inline: ReadonlyMap<VolumeId, string>;
  readonly isUploaded: boolean;
  readonly wantsNewest: boolean;
  readonly isPartial: boolean;
  readonly onStep: OnStep;
};

/** Stages the blobs and the early volumes from a target, and names the sources of the late ones. What has arrived outlasts a failure. */
export async function restoreData(
  parts: BackupParts,
  asked: DataRestore,
  undo: AsyncDisposableStack,
  notes: string[],
): Promise<Pick<Succession, 'copies' | 'awaited' | 'recoveries'>> {
  const { view, listing, inline, wantsNewest, isPartial, onStep } = asked;
  const backups = storedBackups(view).filter(
    ({ schedule }) => isSamePlace(schedule.target, listing.target) && !isPointSchedule(schedule),
  );
  const own = backups.find(({ file }) => file.name === asked.own);
  if (own === undefined) throw new Error('The restored ledger lacks its own backup');
  try {
    const onBytes = (bytes: number): void => onStep(withSize('fetching slugs and images', bytes));
    for (const snapshot of snapshotsOf(own, null))
      for await (const blob of blobsInSnapshot(parts, snapshot, onBytes)) await takeBlob(parts, blob, undo);
  } catch (cause) {
    if (!isPartial) throw unreadable('the slugs', cause);
    notes.push(`Cannot read the slugs: ${explain(cause)}`);
  }
  const unusable = new Set<string>();
  const sources = {
    view,
    backups,
    own,
    inline,
    wantsNewest,
    unusable,
    servers: serversIn(parts, view),
    history: await historyIn(parts, asked, notes),
  };
  const staged = new Map([...inline].map(([volume, copy]) => [copy, volume]));
  const stage = async (planned: VolumeRestore): Promise<string | null> => {
    const { app, volume, files, earlier } = planned;
    const ready = files === own ? inline.get(volume.id) : undefined;
    if (ready !== undefined && earlier.length === 0) return ready;
    let reading = files;
    try {
      onStep(`fetching "${volume.name}" of "${app.name}"`);
      return await parts.volumes.restores.stage(
        volume.id,
        filesWithDeleted(parts, volume.id, files, earlier, (backup) => (reading = backup)),
        { ...(files && originOf(scheduledCopy(files), volume.id)), copy: copyName(parts, planned) },
      );
    } catch (cause) {
      parts.closing.throwIfAborted();
      if (reading === null) throw cause;
      unusable.add(sourceKey(volume.id, reading));
      if (cause instanceof VolumeAbsent) return null;
      const what = `"${volume.name}" of "${app.name}" in ${reading.file.name}`;
      // Only the user may decide to fall back to older data. What lies beside a named file is optional.
      if (!isPartial && (wantsNewest || reading.run.id === own.run.id)) throw unreadable(what, cause);
      notes.push(`Cannot read ${what}: ${explain(cause)}`);
      return null;
    }
  };
  // Each round but the last rules out a source.
  for (;;) {
    const plan = planRestore(sources);
    const copies = new Map<string, string>();
    const sizes = new Map<VolumeId, number>();
    for (const each of plan.volumes) sizes.set(each.volume.id, await sizeOf(parts, each, own, onStep));
    const late = lateVolumes(view, plan.volumes, ({ volume }) => sizes.get(volume.id) ?? 0);
    const awaited = new Map<string, Awaited>();
    for (const each of plan.volumes) {
      const { volume, files, earlier } = each;
      const sources = files === null ? [] : [files, ...earlier];
      // The restored ledger forgets an uploaded archive, and the volumes in an archive are unpacked already.
      const canWait =
        files !== own && !(asked.isUploaded && sources.some(({ run }) => run.id === own.run.id));
      const backups = canWait ? sources.map(({ run, file }) => ({ run: run.id, file: file.sha256 })) : [];
      if (late.has(volume.id)) awaited.set(volume.id, { bytes: sizes.get(volume.id) ?? 0, backups });
      const copy = late.has(volume.id) && canWait ? copyName(parts, each) : await stage(each);
      if (copy === null) break;
      copies.set(each.volume.id, copy);
      staged.set(copy, each.volume.id);
    }
    if (copies.size < plan.volumes.length) continue;
    for (const [copy, volume] of staged)
      if (copies.get(volume) !== copy) await parts.volumes.restores.unstage(volume, copy);
    notes.push(...plan.notes);
    return { copies, awaited, recoveries: plan.recoveries };
  }
}

function copyName({ localPeer }: BackupParts, { volume, files, earlier }: VolumeRestore): string {
  const key = [localPeer.self, volume.id, ...[files, ...earlier].map((each) => each?.file.sha256)];
  return hash('sha256', key.join()).slice(0, 16);
}

/** Zero if nothing is left to fetch. Also if the backup cannot be read, so that it is tried early. */
async function sizeOf(
  parts: BackupParts,
  { app, volume, files }: VolumeRestore,
  own: StoredBackup,
  onStep: OnStep,
): Promise<number> {
  if (files === null || files === own) return 0;
  // An older archive of the cluster may lack the volume.
  if (files.file.restic === undefined)
    return files.schedule.subject.type === 'cluster' ? 0 : files.file.bytes;
  if (files.file.bytes > 0) return files.file.bytes;
  onStep(`measuring "${volume.name}" of "${app.name}"`);
  const { repository, id } = locateSnapshot(files);
  return withRestic(parts, repository, parts.closing, (restic) => measureSnapshot(restic, id)).catch(() => 0);
}

async function historyIn(
  parts: BackupParts,
  { view, listing }: DataRestore,
  notes: string[],
): Promise<readonly Period[]> {
  const server = parts.addons.serverApp(POSTGRESQL_SERVICE, view);
  const stores =
    server !== null && keepsHistory(view, server) ? (view.histories.get(server)?.stores ?? []) : [];
  const here = stores.filter(({ target }) => isSamePlace(target, listing.target));
  for (const id of historyStoreIds(listing.sizes.keys()))
    if (!here.some((store) => store.id === id))
      notes.push(
        `Skipped the rollback history kith-history-${id}, because this backup of the cluster lacks its key`,
      );
  const periods: Period[] = [];
  for (const store of here) {
    try {
      periods.push(
        ...(await readCatalogue(new StoreFiles({ ...parts, folder: parts.dir.path }, store))).spans,
      );
    } catch (error) {
      notes.push(`Cannot read the rollback history: ${explain(error)}`);
    }
  }
  return periods;
}

export function withSize(step: string, bytes: number): string {
  return `${step}, ${formatSize(bytes)}`;
}
