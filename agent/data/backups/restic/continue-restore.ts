/*
 * Restores a whole snapshot in batches (src/data/backups/restore-pieces.ts), in a folder that outlasts a failure:
 *
 *   plan.json  the pieces, written once
 *   done       how many of them are restored. Written after their files are on the disk
 *   tree/      restic's target
 *
 * A batch first removes what an earlier attempt has left of it, because restic cannot replace links.
 */
import { chmod, lstat, mkdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFile, syncFileSystem } from '../../../../outside/replace.ts';
import { NO_DEADLINE, run } from '../../../../outside/run.ts';
import {
  BATCH_BYTES_MIN,
  EVERYTHING,
  type Piece,
  RestorePieces,
  type Selection,
  nextBatchBytes,
  takeBatch,
} from '../../../../src/data/backups/restore-pieces.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { OnFilled } from '../../../../src/interfaces/volumes.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import { namesOf, unlessMissing } from '../../../lib/files/disk.ts';
import { freeBytesOf } from '../../../lib/files/keep-room.ts';
import { isPresent } from '../../../lib/files/is-present.ts';
import { removeTree } from '../../../lib/files/remove-tree.ts';
import { parentsOf } from '../../lib/entry-in.ts';
import { notInBackup } from '../../lib/volume-tar.ts';
import { type Restic, type StoredSnapshot, locateSnapshot } from './restic.ts';
import { digHoles, restoreSparseFiles, VERSION_WITH_SPARSE } from './old-restic-holes.ts';
import { includeFlag } from './patterns.ts';

const selection = z.object({ folder: z.string(), name: z.string(), isPrefix: z.boolean() });
const planShape = z.object({
  /** Null for a snapshot that was too small to be listed. */
  files: z.number().nullable(),
  pieces: z.array(z.object({ bytes: z.number(), selections: z.array(selection) })),
});
type Plan = { readonly files: number | null; readonly pieces: readonly Piece[] };

/** Runs `restic restore`. If it fails while `isUntouched`, it is repeated without a lock. */
export type RunRestore = (
  args: readonly string[],
  afterRead: (bytes: number) => void,
  isUntouched: () => Promise<boolean>,
) => Promise<void>;

export type Continuation = {
  readonly into: string;
  readonly work: string;
  readonly restore: RunRestore;
  readonly onBytes: OnFilled | undefined;
};

/** Leaves the volume's root at `into`. Does nothing if an earlier attempt got that far. */
export async function continueRestore(
  restic: Restic,
  backup: StoredSnapshot,
  { into, work, restore, onBytes }: Continuation,
): Promise<void> {
  const { folder } = locateSnapshot(backup);
  const [planPath, donePath, tree] = [join(work, 'plan.json'), join(work, 'done'), join(work, 'tree')];
  const root = join(tree, folder);
  let plan: Plan | undefined = planShape.safeParse(await readJson(planPath)).data;
  if (plan === undefined) {
    plan = await makePlan(restic, backup);
    await replaceFile(donePath, '0');
    for (const path of [tree, into]) await removeTree(path);
    await mkdir(into, { mode: 0o700 });
    await replaceFile(planPath, JSON.stringify(plan));
  }
  const { pieces, files } = plan;
  let done =
    z
      .int()
      .min(0)
      .safeParse(await readJson(donePath)).data ?? 0;
  const extent = { totalBytes: bytesOf(pieces), skippedBytes: bytesOf(pieces.slice(0, done)) };
  for (let bytesMax = BATCH_BYTES_MIN; done < pieces.length;) {
    const lacksHoles = restic.version < VERSION_WITH_SPARSE;
    const fullBytesMax = lacksHoles ? (await freeBytesOf(work)) / 2 : Infinity;
    const batch = takeBatch(pieces.slice(done), Math.min(bytesMax, fullBytesMax));
    const selections = batch.flatMap((piece) => piece.selections);
    const [before, bytes, began] = [bytesOf(pieces.slice(0, done)), bytesOf(batch), performance.now()];
    let fetched = 0;
    const afterRead = (count: number): void => {
      fetched += count;
      onBytes?.(before + Math.min(fetched, bytes), extent);
    };
    const isUntouched = async (): Promise<boolean> => !(await removeSelected(root, selections));
    afterRead(0);
    await removeSelected(root, selections);
    const paths = selections.map((each) => each.folder + each.name);
    const mayNotFit = bytes > fullBytesMax && selections.every(({ isPrefix }) => !isPrefix);
    if (!mayNotFit || !(await restoreSparseFiles(restic, backup, root, paths, afterRead))) {
      const flags = selections.map((each) => flagOf(folder, each));
      await restore([`--target=${tree}`, ...flags], afterRead, isUntouched);
      if (lacksHoles) for (const path of await findSelected(root, selections, false)) await digHoles(path);
    }
    if (!isPresent(root)) throw notInBackup('/');
    await syncFileSystem(tree);
    done += batch.length;
    await replaceFile(donePath, String(done));
    bytesMax = nextBatchBytes({ bytes, ms: performance.now() - began }, extent.totalBytes);
  }
  onBytes?.(extent.totalBytes, extent);
  const isMoved = !isPresent(root);
  // restic silently skips a pattern that matches nothing. Deleted files may have been added to a moved root.
  const found = files === null ? 0 : await countFiles(isMoved ? into : root);
  if (found < (files ?? 0)) {
    await removeTree(planPath);
    throw new PlatformError('unavailable', `The restore has only ${found} of the backup's ${files} files`, {
      hint: 'Repeat the command to fetch all of them again',
    });
  }
  if (isMoved) return;
  const { mode } = await lstat(root);
  // Only a writable folder can get another parent.
  await chmod(root, mode | 0o700);
  await rename(root, into);
  await chmod(into, mode);
}

/** The size of a snapshot's files. One with several names counts once. */
export async function measureSnapshot(restic: Restic, id: string): Promise<number> {
  const shape = z.object({ total_size: z.number() });
  let bytes = 0;
  const onLine = (line: string): boolean => {
    bytes = shape.safeParse(jsonOrNull(line)).data?.total_size ?? bytes;
    return true;
  };
  await restic.run(['stats', id, '--json', '--mode=restore-size', '--no-lock'], { onLine });
  return bytes;
}

async function makePlan(restic: Restic, backup: StoredSnapshot): Promise<Plan> {
  const { id, folder } = locateSnapshot(backup);
  // A snapshot that was found in a target has no recorded size.
  const { bytes } = backup.file;
  if (bytes > 0 && bytes <= BATCH_BYTES_MIN)
    return { files: null, pieces: [{ bytes, selections: [EVERYTHING] }] };
  const planner = new RestorePieces(await measureSnapshot(restic, id));
  const top = `/${folder}/`;
  await restic.list([id, '--no-lock'], (node) => {
    if (node.path.startsWith(top)) planner.add({ ...node, path: node.path.slice(top.length) });
  });
  return { pieces: planner.finish(), files: planner.files };
}

function flagOf(top: string, { folder, name, isPrefix }: Selection): string {
  return name === ''
    ? includeFlag(`/${top}`)
    : `${includeFlag(`/${top}/${folder}${name}`)}${isPrefix ? '*' : ''}`;
}

/** Returns whether there was anything to remove. It also makes the folders above writable, until restic sets their modes. */
async function removeSelected(root: string, selections: readonly Selection[]): Promise<boolean> {
  const left = await findSelected(root, selections, true);
  for (const path of left) await removeTree(path);
  return left.length > 0;
}

async function findSelected(
  root: string,
  selections: readonly Selection[],
  unlocks: boolean,
): Promise<readonly string[]> {
  if (selections.some(({ name }) => name === '')) return [root].filter(isPresent);
  const paths: string[] = [];
  for (const [folder, group] of Map.groupBy(selections, (each) => each.folder)) {
    for (const parent of ['', ...parentsOf(`${folder}name`)]) {
      const found = await unlessMissing(lstat(join(root, parent)));
      if (found === null) break;
      if (!found.isDirectory()) throw new Error(`The backup has "${parent}" both as a folder and as a file`);
      if (unlocks && (found.mode & 0o700) !== 0o700) await chmod(join(root, parent), found.mode | 0o700);
    }
    for (const entry of await namesOf(join(root, folder)))
      if (group.some(({ name, isPrefix }) => (isPrefix ? entry.startsWith(name) : entry === name)))
        paths.push(join(root, folder, entry));
  }
  return paths;
}

async function countFiles(dir: string): Promise<number> {
  return (await run('find', [dir, '-type', 'f', '-printf', '.'], { ...NO_DEADLINE, bytesMax: Infinity }))
    .length;
}

async function readJson(path: string): Promise<unknown> {
  return jsonOrNull((await unlessMissing(readFile(path, 'utf8'))) ?? '');
}

function bytesOf(pieces: readonly Piece[]): number {
  return pieces.reduce((sum, { bytes }) => sum + bytes, 0);
}
