import { snapshotsBy } from '../../../../src/data/backups/snapshot-parents.ts';
import { withUnsettled } from '../../../../src/data/backups/unsettled-files.ts';
import type { StillResult } from '../../../../src/interfaces/still-trees.ts';
import type { VolumeRef } from '../../../../src/interfaces/volumes.ts';
import type { BackupFile, BackupRun, UnsettledFiles } from '../../../../src/ledger/backups/backup-types.ts';
import { withoutOthersPoints } from '../../../../src/ledger/backups/point-schedules.ts';
import { DatabaseWatch, holdStill } from '../host-folders/database-watch.ts';
import type { BackupParts } from '../parts.ts';
import type { BackupJob } from '../running-backups.ts';
import type { Repository } from './repository-files.ts';
import { resticVersionOn } from './restic-hosts.ts';
import { type Restic, withRestic } from './restic.ts';
import { type LiveFolder, type MadeSnapshot, SnapshotSeries } from './snapshot-series.ts';
import { guardRoom } from './room-guard.ts';
import { removeUnrecorded } from './upkeep.ts';
import { whenUnlocked } from './when-unlocked.ts';

/** Earlier versions cannot open a compressed repository. */
const VERSION_WITH_COMPRESSION = 14;
/** A repeat reads only what has changed, but looks at every file. */
const LIVE_ATTEMPTS_MAX = 3;

/**
 * A volume, a folder that nothing changes, or a folder that others may change and that is read as it comes.
 * With `isRepeat`, `last` belongs to the same backup, and is itself the result if the volume has not changed since.
 */
export type SnapshotSource = (VolumeRef & { readonly isRepeat?: boolean }) | string | LiveFolder;

/**
 * Backs up one instant of a volume whose files are on this host, or a folder that nothing changes.
 * @param last an earlier backup of the same files. For a volume, the ledger has the others
 */
export function makeSnapshot(
  parts: BackupParts,
  repository: Repository,
  ref: SnapshotSource,
  job: BackupJob,
  last: Pick<BackupRun, 'peer' | 'file'> | null = null,
): Promise<BackupFile> {
  const { localPeer } = parts;
  const { target, name, passphrase } = repository;
  return withRestic(parts, repository, job.signal, async (restic) => {
    const { files } = restic;
    const { roomBytes, isVersioned } = await files.probe();
    const mustHaveRoom = guardRoom(files, roomBytes, target, job);
    await removeUnrecorded(parts, name, files);
    const stored = await files.list('snapshots');
    if (stored.length === 0 && (await files.size('config')) === null) await create(parts, restic);
    const isVolume = typeof ref !== 'string' && 'volume' in ref;
    const parent = [
      ...(last?.peer === localPeer.self && last.file !== null ? [last.file] : []),
      ...(isVolume
        ? snapshotsBy(withoutOthersPoints(localPeer.view(), ref), name, ref.volume, localPeer.self)
        : []),
    ].find(({ sha256 }) => stored.some((each) => each.name === sha256));
    let sentBytes = 0;
    const beforeWrite = async (file: string, bytes: number): Promise<void> => {
      sentBytes += bytes;
      await mustHaveRoom(file, bytes);
    };
    await using series = new SnapshotSeries(
      { ...parts, restic, repository: name, job, beforeWrite },
      parent ?? null,
    );
    const earlier = isVolume && ref.isRepeat === true && parent === last?.file ? (parent ?? null) : null;
    const { result, unsettled = result.unread } = await whenUnlocked(files, job.signal, () =>
      read(parts, restic, series, ref, earlier, job.signal),
    );
    series.keep(result.id);
    return {
      name,
      sha256: result.id,
      bytes: result.bytes,
      passphrase,
      ...(isVersioned && { isVersioned }),
      restic: { folder: result.folder, sentBytes, treeAt: result.at, ...(unsettled && { unsettled }) },
    };
  });
}

async function read(
  { stillTrees }: BackupParts,
  restic: Restic,
  series: SnapshotSeries,
  source: SnapshotSource,
  earlier: BackupFile | null,
  signal: AbortSignal,
): Promise<StillResult<MadeSnapshot>> {
  const at = Date.now();
  // Only the blobs have a parent. Their names follow from their content, and their links change their ctimes.
  if (typeof source === 'string')
    return { result: await series.backUp({ folder: source, at, ignoresCtime: true, signal }) };
  if ('live' in source) return { result: await readLive(restic, series, source, signal) };
  const { sha256: id, bytes, restic: saved } = earlier ?? {};
  const same =
    id && bytes !== undefined && saved
      ? { id, bytes, folder: saved.folder, files: 0, unread: undefined }
      : null;
  return await stillTrees.read(source, {
    ...(same && { ifUnchanged: (treeAt) => ({ ...same, at: treeAt }) }),
    since: () => series.since(),
    work: (tree) => series.backUp(tree),
    filesIn: ({ files }) => files,
    signal,
  });
}

/** Holds the databases that a reading has torn, and repeats it. `unread` lists those that the last attempt has torn. */
async function readLive(
  restic: Restic,
  series: SnapshotSeries,
  source: LiveFolder,
  signal: AbortSignal,
): Promise<MadeSnapshot> {
  using holds = new DisposableStack();
  for (let attempt = 1; ; attempt += 1) {
    const [watch, unread] = [new DatabaseWatch(source.live), new Set<string>()];
    const made = await series.backUp(
      { folder: source.live, at: Date.now(), signal },
      { ...source, onRead: (path) => watch.onRead(path), onUnread: (path) => void unread.add(path) },
    );
    const torn = await watch.torn(restic, made.id, made.folder);
    if (torn.length > 0 && attempt < LIVE_ATTEMPTS_MAX) {
      holds.use(holdStill(source.live, torn));
      continue;
    }
    for (const path of unread) source.onUnread?.(path);
    return { ...made, unread: torn.reduce<UnsettledFiles | undefined>(withUnsettled, undefined) };
  }
}

async function create(parts: BackupParts, restic: Restic): Promise<void> {
  const { files, version } = restic;
  // An interrupted `init` leaves a key, which would fail the next one.
  if ((await files.list('data')).length === 0)
    for (const { name } of await files.list('keys')) await files.remove(`keys/${name}`);
  const versions = await Promise.all(
    parts.localPeer.peers().map(({ peer }) => resticVersionOn(parts, peer).catch(() => null)),
  );
  const format = versions.some((each) => each !== null && each < VERSION_WITH_COMPRESSION) ? 1 : 2;
  await restic.run([
    'init',
    ...(version < VERSION_WITH_COMPRESSION ? [] : [`--repository-version=${format}`]),
  ]);
}
