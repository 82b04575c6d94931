/*
 * Lists the backup, finds what the folder lacks, and fetches only that. Each batch goes through a scratch folder on the
 * data disk (add-files.ts says why). The folder itself is the record of progress, so a repeated restore continues.
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { rawOf } from '../../../../src/api/files/raw-path.ts';
import {
  type AddedFiles,
  addedTogether,
  type Batch,
  NOTHING_ADDED,
  type SavedEntry,
  sumOf,
} from '../../../../src/data/backups/folder-batches.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { FolderRestore, RestoredFiles } from '../../../../src/interfaces/folder-backups.ts';
import type { FolderBackup } from '../../../../src/ledger/backups/folder-backups.ts';
import { largeSize } from '../../../../src/lib/text/large-size.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';
import { freeBytesOf, UNPACK_RESERVE_MIB } from '../../../lib/files/keep-room.ts';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';
import { notInBackup } from '../../lib/volume-tar.ts';
import type { BackupParts } from '../parts.ts';
import { locateSnapshot, withRestic } from '../restic/restic.ts';
import { restoreSnapshot } from '../restic/restore-snapshot.ts';
import { addLargeFile } from './large-file.ts';
import {
  folderFailure,
  mustBeMounted,
  type ReachedFolder,
  reachFolder,
  whileMounted,
} from './reach-folder.ts';

/** Each batch starts restic, which loads the repository's index. A slow share still takes one within the helper's hour. */
const BATCH_BYTES_MAX = 8 * 1024 ** 3;
const RESERVE_BYTES = UNPACK_RESERVE_MIB * 1024 ** 2;
const LINES_AT_ONCE = 1_000;

type Report = (doneBytes: number, totalBytes: number) => void;

export async function restoreFolder(
  parts: BackupParts,
  backup: FolderBackup,
  asked: FolderRestore,
  report: Report,
): Promise<RestoredFiles> {
  const folder = await reachFolder(parts, asked.name);
  return await whileMounted(parts, folder, (lost) =>
    restore({ ...parts, closing: AbortSignal.any([parts.closing, lost]) }, backup, folder, asked, report),
  ).catch((error: unknown) => Promise.reject(folderFailure(parts, asked.name, folder.root, error)));
}

async function restore(
  parts: BackupParts,
  backup: FolderBackup,
  folder: ReachedFolder,
  { path, overwrites }: FolderRestore,
  report: Report,
): Promise<RestoredFiles> {
  const { root, calls } = folder;
  await using notes = await parts.volumes.restores.scratch();
  const listing = join(notes.path, 'listing');
  await writeListing(parts, backup, path, listing);
  const roomBytes = (await freeBytesOf(notes.path)) - RESERVE_BYTES;
  const batchBytesMax = Math.min(BATCH_BYTES_MAX, Math.max(RESERVE_BYTES / 8, roomBytes / 2));
  const batches = await calls.planRestore({ root, listing, path, overwrites, batchBytesMax });
  if (!overwrites) await mustFit(parts, folder, batches);
  const overwrite = overwrites && path !== null ? rawOf(path) : null;
  const totalBytes = sumOf(batches);
  const isNew =
    parts.localPeer.view().folders.get(folder.name)?.get(parts.localPeer.self)?.isUnfilled === true;
  let done = NOTHING_ADDED;
  for (const { paths, bytes } of batches) {
    const earlierBytes = done.bytes;
    const onBytes = (fetched: number): void => report(earlierBytes + Math.min(fetched, bytes), totalBytes);
    onBytes(0);
    await using staged = await parts.volumes.restores.scratch();
    const order = { staged: staged.path, root, overwrite };
    // Only a pattern can name a file whose name is not UTF-8.
    const large = bytes > batchBytesMax ? paths.find((each) => !each.includes('\uFFFD')) : undefined;
    if (large === undefined)
      await restoreSnapshot(parts, backup, { into: staged.path, path: null, only: paths, onBytes });
    // The files would otherwise go into a bare mount point.
    await mustBeMounted(parts, folder);
    const adding =
      large === undefined
        ? calls.addFiles({ ...order, isNew })
        : addLargeFile(parts, backup, large, calls, order, onBytes);
    done = addedTogether(done, await adding);
  }
  return { ...done, warnings: [...warningsOf(parts, done)] };
}

/** A million entries would not fit into memory, and the folder's helper reads them. */
async function writeListing(
  parts: BackupParts,
  backup: FolderBackup,
  path: string | null,
  file: string,
): Promise<void> {
  const { repository, id, folder } = locateSnapshot(backup);
  const top = join('/', folder);
  const above = path?.split('/').slice(0, -1) ?? [];
  const entries = above.map((_, at): SavedEntry => ({
    path: above.slice(0, at + 1).join('/'),
    isFolder: true,
    bytes: 0,
  }));
  const flush = (): void =>
    appendFileSync(
      file,
      entries
        .splice(0)
        .map((each) => `${JSON.stringify(each)}\n`)
        .join(''),
    );
  const seen = { hasPath: path === null };
  await withRestic(parts, repository, parts.closing, (restic) =>
    restic.list(['--no-lock', '--recursive', id, join(top, path ?? '')], (node) => {
      seen.hasPath = true;
      if (node.path === top || !['dir', 'file', 'symlink'].includes(node.type)) return;
      entries.push({
        path: node.path.slice(top.length + 1),
        isFolder: node.type === 'dir',
        bytes: node.size,
      });
      if (entries.length >= LINES_AT_ONCE) flush();
    }),
  );
  if (!seen.hasPath) throw notInBackup(path ?? '/');
  flush();
}

async function mustFit(
  parts: BackupParts,
  { name, root, calls }: ReachedFolder,
  batches: readonly Batch[],
): Promise<void> {
  const [bytes, { freeBytes, totalBytes }] = [sumOf(batches), await calls.space(root)];
  // Some FUSE programs report no size.
  if (bytes <= freeBytes || totalBytes === 0) return;
  throw new PlatformError(
    'disk_full',
    `The folder "${name}" on "${parts.name}" lacks ${largeSize(bytes)} of files, but its disk has room for ${largeSize(freeBytes)}`,
    { hint: 'Check that the right disk is mounted, or restore a part with --path' },
  );
}

function* warningsOf({ name: host }: BackupParts, done: AddedFiles): Generator<string> {
  const more = (count: number): string => (count > 1 ? ` and ${count - 1} more` : '');
  if (done.firstBlocked !== null)
    yield `Skipped "${visibleText(done.firstBlocked)}"${more(done.blocked)}, where a file or link stands in place of a folder, or the reverse. Move it away, and restore again`;
  if (done.unowned > 0 || (done.added + done.replaced > 0 && !mayChangeOwners()))
    yield `The agent on "${host}" may not set owners there, so check who owns the restored files`;
}
