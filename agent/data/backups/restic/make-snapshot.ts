import { basename, dirname, relative, resolve } from 'node:path';
import { z } from 'zod';
import { INSTANT_TAG } from '../../../../src/data/backups/backup-names.ts';
import { snapshotsIn } from '../../../../src/data/backups/restic-rules.ts';
import { withUnsettled } from '../../../../src/data/backups/unsettled-files.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { BlobId } from '../../../../src/ids.ts';
import type { StillTree } from '../../../../src/interfaces/still-trees.ts';
import type { VolumeRef } from '../../../../src/interfaces/volumes.ts';
import type { BackupFile, BackupRun, UnsettledFiles } from '../../../../src/ledger/backups/backup-types.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import type { BackupParts } from '../parts.ts';
import type { BackupJob } from '../running-backups.ts';
import { mustFit } from '../target-room.ts';
import type { Repository } from './repository-files.ts';
import { resticVersionOn } from './restic-hosts.ts';
import { type Restic, withRestic } from './restic.ts';
import { removeUnrecorded } from './upkeep.ts';
import { whenUnlocked } from './when-unlocked.ts';

/** What a backup leaves free, because a prune writes before it deletes. */
const SPARE_BYTES = 32 * 1024 ** 2;
/** Earlier versions cannot open a compressed repository. */
const VERSION_WITH_COMPRESSION = 14;

const report = z.object({
  files_done: z.number().default(0),
  bytes_done: z.number().default(0),
  total_bytes: z.number().optional(),
  total_bytes_processed: z.number().optional(),
});

/** A volume, a folder that nothing changes, or a folder that others may change and that is read as it comes. */
export type SnapshotSource = VolumeRef | string | { readonly live: string };

type Snapshot = {
  readonly id: BlobId;
  readonly bytes: number;
  readonly tree: StillTree;
  readonly unsettled?: UnsettledFiles | undefined;
};

/**
 * Backs up one instant of a volume whose files are on this host, or a folder that nothing changes.
 * @param last the previous backup of the same files
 */
export function makeSnapshot(
  parts: BackupParts,
  repository: Repository,
  ref: SnapshotSource,
  job: BackupJob,
  last: Pick<BackupRun, 'peer' | 'file'> | null = snapshotsIn(parts.localPeer.view(), repository.name)[0] ??
    null,
): Promise<BackupFile> {
  const { localPeer, stillTrees } = parts;
  const { target, name, passphrase } = repository;
  return withRestic(parts, repository, job.signal, async (restic) => {
    const { files } = restic;
    const { roomBytes, isVersioned } = await files.probe();
    mustFit(roomBytes, SPARE_BYTES, target);
    await removeUnrecorded(parts, name, files);
    const stored = await files.list('snapshots');
    if (stored.length === 0 && (await files.size('config')) === null) await create(parts, restic);
    // Inode numbers and change times mean nothing on another host.
    const parent =
      last?.peer === localPeer.self && stored.some((each) => each.name === last.file?.sha256)
        ? last.file
        : null;
    let sentBytes = 0;
    const beforeWrite = async (file: string, bytes: number): Promise<void> => {
      sentBytes += bytes;
      if (roomBytes !== null && file.startsWith('data/'))
        mustFit((await files.probe()).roomBytes, bytes + SPARE_BYTES + (job.sparedBytes ?? 0), target);
    };
    const flags = [`--host=${parts.name}`, parent === null ? '--force' : `--parent=${parent.sha256}`];
    const { id, bytes, tree, unsettled } = await whenUnlocked(files, job.signal, () =>
      typeof ref === 'string'
        ? backUp(restic, { folder: ref, at: Date.now(), signal: job.signal }, flags, job, beforeWrite)
        : 'live' in ref
          ? backUp(
              restic,
              { folder: ref.live, at: Date.now(), signal: job.signal },
              flags,
              job,
              beforeWrite,
              true,
            )
          : stillTrees.read(ref, {
              since: parent?.restic?.treeAt ?? null,
              work: (still) => backUp(restic, still, flags, job, beforeWrite),
              discard: () => removeUnrecorded(parts, name, files),
              signal: job.signal,
            }),
    );
    return {
      name,
      sha256: id,
      bytes,
      passphrase,
      ...(isVersioned && { isVersioned }),
      restic: {
        folder: basename(tree.folder),
        sentBytes,
        treeAt: Math.floor(tree.at),
        ...(unsettled && { unsettled }),
      },
    };
  });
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

/** Names the folder from its parent, because a backup of "." lacks the root's owner and mode, and fails if it is empty. */
async function backUp(
  restic: Restic,
  tree: StillTree,
  flags: readonly string[],
  job: BackupJob,
  beforeWrite: (file: string, bytes: number) => Promise<void>,
  isLive: boolean = false,
): Promise<Snapshot> {
  const seen: { id?: BlobId; bytes?: number; progress?: number; unsettled?: UnsettledFiles } = {};
  const onUnread = (path: string): void => {
    seen.unsettled = withUnsettled(
      seen.unsettled,
      relative(tree.folder, resolve(dirname(tree.folder), path)),
    );
  };
  const comparison = tree.ignoresCtime === true ? ['--ignore-ctime'] : [];
  const tag = `--tag=${INSTANT_TAG}${Math.floor(tree.at)}`;
  await restic.run(['backup', '--json', tag, ...flags, ...comparison, `./${basename(tree.folder)}`], {
    cwd: dirname(tree.folder),
    signal: tree.signal,
    ...(isLive && { onUnread }),
    beforeWrite(file, bytes) {
      // Old versions print only the start of the id.
      if (file.startsWith('snapshots/')) seen.id = basename(file) as BlobId;
      return beforeWrite(file, bytes);
    },
    onLine(line) {
      const { data } = report.safeParse(jsonOrNull(line));
      if (data === undefined) return false;
      const before = seen.progress;
      seen.progress = data.files_done + data.bytes_done;
      if (data.total_bytes_processed !== undefined) seen.bytes = data.total_bytes_processed;
      job.report(seen.bytes ?? data.bytes_done, seen.bytes ?? data.total_bytes ?? null);
      return seen.progress !== before;
    },
  });
  if (seen.id === undefined) throw new PlatformError('unavailable', 'restic ended without a snapshot');
  return { id: seen.id, bytes: seen.bytes ?? 0, tree, unsettled: seen.unsettled };
}
