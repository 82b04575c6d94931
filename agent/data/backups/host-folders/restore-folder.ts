/*
 * Reads the backup's folders, finds what the host folder lacks, and fetches only that. Each batch goes through a scratch
 * folder on the data disk (add-files.ts says why). The folder itself is the record of progress, so a repeated restore
 * continues.
 */
import { createReadStream, createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { JSON_LINE_BYTES_MAX, jsonLines } from '../../../lib/processes/json-lines.ts';
import { rawOf, shownOf } from '../../../../src/api/files/raw-path.ts';
import {
  type Batch,
  fetchedBytes,
  inBatches,
  isLost,
  type Step,
  unfinishedMark,
} from '../../../../src/data/backups/folder-batches.ts';
import type { Scope } from '../../../../src/api/files/folder-choices.ts';
import {
  failedCount,
  newTally,
  noteSkip,
  type SkipReason,
  type Tally,
  warningsOf,
} from '../../../../src/api/files/restore-tally.ts';
import { bareMountPoints, expectedMounts } from '../../../../src/data/backups/folder-mounts.ts';
import { howToForget } from '../../../../src/ledger/folders/mount-advice.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { FolderRestore, RestoredFiles } from '../../../../src/interfaces/folder-backups.ts';
import type { FolderBackup } from '../../../../src/ledger/backups/folder-backups.ts';
import type { InnerMount } from '../../../../src/ledger/folders/folder-types.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';
import { freeBytesOf, UNPACK_RESERVE_MIB } from '../../../lib/files/keep-room.ts';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';
import { notInBackup } from '../../lib/volume-tar.ts';
import type { BackupParts } from '../parts.ts';
import { locateSnapshot, withRestic } from '../restic/restic.ts';
import { restoreSnapshot } from '../restic/restore-snapshot.ts';
import { SnapshotTrees } from '../restic/snapshot-trees.ts';
import type { AddResult, AddState } from './add-files.ts';
import { addLargeFile } from './large-file.ts';
import { findTwins, planSteps } from './plan-steps.ts';
import {
  folderFailure,
  mustBeMounted,
  type ReachedFolder,
  reachFolder,
  whileMounted,
} from './reach-folder.ts';
import { mustKeepMounts, seeMounts } from './see-mounts.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

/** Each batch starts restic, which loads the repository's index. A slow share still takes one within the helper's hour. */
const BATCH_BYTES_MAX = 8 * 1024 ** 3;
const RESERVE_BYTES = UNPACK_RESERVE_MIB * 1024 ** 2;

type Report = (doneBytes: number, totalBytes: number) => void;
type Job = {
  readonly parts: BackupParts;
  readonly backup: FolderBackup;
  readonly folder: ReachedFolder;
  /** The mounts inside the folder that the restore may write to. */
  readonly disks: readonly InnerMount[];
};
/** `twins` maps the inode of a file with several names to a name that the host folder has. */
type Plan = { readonly file: string; readonly twins: Map<string, string> };

export async function restoreFolder(
  parts: BackupParts,
  backup: FolderBackup,
  { name, path, overwrites }: FolderRestore,
  report: Report,
): Promise<RestoredFiles> {
  const folder = await reachFolder(parts, name);
  const expected = expectedMounts(parts.localPeer.view(), name, parts.localPeer.self, backup.snapshot);
  const seen = await seeMounts(folder, expected);
  const bare = [...new Set([...bareMountPoints(expected, seen), ...folder.unmounted])];
  const disks = seen.filter(({ kind }) => kind !== null);
  const only = path === null ? null : rawOf(path);
  const torn = await tornDatabases(folder, backup, only);
  const leftOut = new Map<string, SkipReason>([
    ...bare.map((each) => [rawOf(each), 'unmounted'] as const),
    ...torn.present.map((each) => [each, 'torn'] as const),
  ]);
  const scope: Scope = { path: only, overwrites, leftOut };
  const tally = await whileMounted(parts, folder, (lost) => {
    const closing = AbortSignal.any([parts.closing, lost]);
    return restore({ parts: { ...parts, closing }, backup, folder, disks }, scope, report);
  }).catch((error: unknown) => Promise.reject(folderFailure(parts, name, folder.root, error)));
  const { added, replaced, bytes, skipped, unowned } = tally;
  const warnings = [
    ...warningsOf(tally, (mount) =>
      bare.includes(mount)
        ? [
            `Mount a disk at "${visibleText(mount)}", and restore again. To put its files on the folder's own disk instead, first ${howToForget(name, mount, folder.unmounted.includes(mount))}`,
          ]
        : [],
    ),
    ...torn.missing.map(
      (each) =>
        `The database "${visibleText(shownOf(each))}" changed while this backup read it. If it is damaged, restore it from an older backup with --path and --overwrite`,
    ),
  ];
  if (unowned > 0 || (added + replaced > 0 && !mayChangeOwners()))
    warnings.push(
      `The agent on "${parts.name}" may not set owners there, so check who owns the restored files`,
    );
  return { added, replaced, bytes, skipped, failed: failedCount(tally), warnings };
}

/** Such a copy is better than no database, but replaces none. Paths are raw. */
async function tornDatabases(
  { calls, root }: ReachedFolder,
  { snapshot }: FolderBackup,
  only: string | null,
): Promise<Record<'present' | 'missing', readonly string[]>> {
  // Before format 24, which lists mounts, these were files that had vanished.
  const listed = snapshot.mounts === undefined ? [] : (snapshot.restic?.unsettled?.paths ?? []);
  const torn = listed.map(rawOf).filter((each) => only === null || isWithin(only, each));
  const present = (await calls.lookUp(root, torn)).map(({ name }) => name);
  return { present, missing: torn.filter((each) => !present.includes(each)) };
}

async function restore(job: Job, scope: Scope, report: Report): Promise<Tally> {
  await using notes = await job.parts.volumes.restores.scratch();
  let state: AddState = { tally: newTally(), lost: null, failed: null };
  const plan = await writePlan(job, scope, state.tally, join(notes.path, 'steps'));
  const totalBytes = await measure(job, plan);
  const roomBytes = (await freeBytesOf(notes.path)) - RESERVE_BYTES;
  const bytesMax = Math.min(BATCH_BYTES_MAX, Math.max(RESERVE_BYTES / 8, roomBytes / 2));
  let doneBytes = 0;
  const perform = async (steps: AsyncIterable<Step> | readonly Step[]): Promise<void> => {
    for await (const batch of inBatches(steps, bytesMax)) {
      const onBytes = (fetched: number): void =>
        report(Math.min(doneBytes + Math.min(fetched, batch.bytes), totalBytes), totalBytes);
      onBytes(0);
      const result = await addBatch(job, batch, state, onBytes);
      ({ state } = result);
      doneBytes += batch.bytes;
      await perform(result.unlinked.map((step) => ({ ...step, twin: undefined })));
    }
  };
  await perform(stepsOf(plan));
  return state.tally;
}

/** A million steps would not fit into memory. */
async function writePlan(
  { parts, backup, folder }: Job,
  scope: Scope,
  tally: Tally,
  file: string,
): Promise<Plan> {
  const { repository, id, folder: name } = locateSnapshot(backup);
  const { localPeer, closing: signal } = parts;
  const isNew = localPeer.view().folders.get(folder.name)?.get(localPeer.self)?.isUnfilled === true;
  return await withRestic(parts, repository, signal, async (restic) => {
    const trees = new SnapshotTrees(restic, id);
    const top = await trees.open(name, scope.path);
    if (scope.path !== null && (await trees.find(top, scope.path)) === null)
      throw notInBackup(shownOf(scope.path));
    const planning = { ...scope, ...folder, trees, tally, signal, mark: unfinishedMark(id) };
    const inodes = new Set<string>();
    async function* lines(): AsyncGenerator<string> {
      for await (const step of planSteps(planning, { path: '', entry: top, isNew })) {
        if (step.entry.inode !== undefined) inodes.add(step.entry.inode);
        yield `${JSON.stringify(step)}\n`;
      }
    }
    await pipeline(lines, createWriteStream(file));
    // The user may overwrite a file because it is damaged, and then its other names are too.
    if (inodes.size === 0 || scope.overwrites) return { file, twins: new Map() };
    if (scope.path !== null) await trees.prefetch('/');
    return { file, twins: await findTwins(planning, top, inodes) };
  });
}

/** The first name of a file gets its content, and the others link to it. */
async function* stepsOf({ file, twins }: Plan): AsyncGenerator<Step> {
  const firsts = new Map(twins);
  for await (const line of jsonLines(JSON_LINE_BYTES_MAX)(createReadStream(file))) {
    const step = line as Step;
    const inode = step.do === 'add' && step.journals.length === 0 ? step.entry.inode : undefined;
    const twin = inode === undefined ? undefined : firsts.get(inode);
    if (inode !== undefined && twin === undefined) firsts.set(inode, step.path);
    yield twin === undefined || step.do !== 'add' ? step : { ...step, twin };
  }
}

/** Returns the bytes to fetch. Refuses files that fit the disk one by one but not together, which suggests the wrong disk. */
async function measure(job: Job, plan: Plan): Promise<number> {
  const { parts, folder } = job;
  const needs = new Map<string, { readonly freeBytes: number; neededBytes: number }>();
  let totalBytes = 0;
  for await (const step of stepsOf(plan)) {
    totalBytes += fetchedBytes(step);
    if (step.do !== 'add' || step.twin !== undefined || step.replaces) continue;
    const disk = diskOf(job, step.path);
    const need = needs.get(disk) ?? { freeBytes: await roomIn(folder, disk), neededBytes: 0 };
    needs.set(disk, need);
    for (const { dataBytes } of [step.entry, ...step.journals])
      if (dataBytes <= need.freeBytes) need.neededBytes += dataBytes;
  }
  const full = needs.entries().find(([, { freeBytes, neededBytes }]) => neededBytes > freeBytes);
  if (full === undefined) return totalBytes;
  const [disk, { freeBytes, neededBytes }] = full;
  const where = disk === '' ? 'its disk' : `the disk at "${visibleText(disk)}"`;
  throw new PlatformError(
    'disk_full',
    `The folder "${folder.name}" on "${parts.name}" lacks ${formatSize(neededBytes)} of files, but ${where} has room for ${formatSize(freeBytes)}`,
    { hint: 'Check that the right disk is mounted, or restore a part with --path' },
  );
}

async function addBatch(
  job: Job,
  { steps, paths, large }: Batch,
  state: AddState,
  onBytes: (bytes: number) => void,
): Promise<AddResult> {
  const { parts, backup, folder, disks } = job;
  const { calls, root } = folder;
  if (steps.every((step) => isLost(step, state.lost))) return { state, unlinked: [] };
  // It would fill the disk for nothing. Only a try shows how much room a file with holes takes.
  if (
    large !== null &&
    large.entry.dataBytes === large.entry.bytes &&
    large.entry.bytes > (await roomIn(folder, diskOf(job, large.path)))
  ) {
    noteSkip(state.tally, large.path, 'no_room');
    return { state: { ...state, failed: large.path }, unlinked: [] };
  }
  await using staged = await parts.volumes.restores.scratch();
  if (paths.length > 0)
    await restoreSnapshot(parts, backup, { into: staged.path, path: null, only: paths, onBytes });
  // The files would otherwise go into a bare mount point.
  await mustBeMounted(parts, folder);
  await mustKeepMounts(folder, disks);
  const order = { staged: staged.path, root, steps, state, mark: unfinishedMark(locateSnapshot(backup).id) };
  return await (large === null
    ? calls.applySteps(order)
    : addLargeFile(parts, backup, large.path, calls, order, onBytes));
}

/** The mount point that holds a raw path. Empty for the folder's own disk. */
function diskOf({ disks }: Job, path: string): string {
  const around = disks.map((each) => each.path).filter((point) => isWithin(rawOf(point), path));
  return around.sort().at(-1) ?? '';
}

async function roomIn({ calls, root }: ReachedFolder, disk: string): Promise<number> {
  const { freeBytes, totalBytes } = await calls.space(join(root, disk));
  // Some FUSE programs report no size.
  return totalBytes === 0 ? Infinity : freeBytes;
}
