/* restic before 0.15, as in Debian 12, restores a sparse file at its full size. These give it its holes. */
import { chmod, type FileHandle, link, lstat, mkdir, open, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { rawOf } from '../../../../src/api/files/raw-path.ts';
import type { SavedEntry } from '../../../../src/lib/restores/saved-entry.ts';
import { runsOf, writeWithHoles } from '../../../lib/files/holes.ts';
import { hasCode, systemCall, unless } from '../../../lib/files/system-calls.ts';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';
import { parentsOf } from '../../lib/entry-in.ts';
import { setMtime } from '../../lib/volume-files/handles.ts';
import { writeXattrs } from '../../lib/volume-files/xattrs.ts';
import { locateSnapshot, type Restic, type StoredSnapshot } from './restic.ts';
import { SnapshotTrees } from './snapshot-trees.ts';

export const VERSION_WITH_SPARSE = 15;
/** Like `--sparse`, a probe finds only the files with a long run of zeros. So it reads little of the others. */
const PROBE_EVERY_BYTES = 512 * 1024;
const PROBE_BYTES = 4_096;
const CHUNK_BYTES = 1024 ** 2;
/** See fallocate(2). */
const PUNCH_HOLE_KEEPING_SIZE = 3;

/** Frees the zeros of the files at or below a path that nothing else changes. */
export async function digHoles(path: Buffer | string): Promise<void> {
  try {
    const stats = await lstat(path, { bigint: true });
    if (stats.isDirectory())
      for (const name of await readdir(path, 'buffer'))
        await digHoles(Buffer.concat([Buffer.from(path), Buffer.from('/'), name]));
    if (!stats.isFile() || stats.blocks * 512n < PROBE_EVERY_BYTES) return;
    if (!(await hasZeros(path, Number(stats.size)))) return;
    await chmod(path, 0o600);
    await using file = await open(path, 'r+');
    await file.chmod(Number(stats.mode) & 0o7777);
    await punch(file);
    setMtime(file.fd, stats.mtimeNs);
  } catch (error) {
    // The file is correct without its holes too.
    if (!hasCode(error, ['EACCES', 'ENAMETOOLONG'])) throw error;
  }
}

/**
 * Restores sparse files that restic would have no room for. Writes nothing and returns false unless all paths are such.
 * @param root stands for the snapshot's top folder
 */
export async function restoreSparseFiles(
  restic: Restic,
  backup: StoredSnapshot,
  root: string,
  paths: readonly string[],
  afterRead: (bytes: number) => void,
): Promise<boolean> {
  const { id, folder } = locateSnapshot(backup);
  const trees = new SnapshotTrees(restic, id);
  const top = await trees.open(folder, rawOf(paths[0] ?? ''));
  const files: { readonly path: string; readonly entry: SavedEntry; readonly way: readonly SavedEntry[] }[] =
    [];
  for (const path of paths) {
    const way = await trees.find(top, rawOf(path));
    const entry = way?.at(-1);
    if (way === null || entry === undefined || entry.dataBytes === entry.bytes) return false;
    files.push({ path, entry, way });
  }
  for (const { path, entry, way } of files) {
    const first = files.find((each) => entry.inode !== undefined && each.entry.inode === entry.inode)?.path;
    await mkdir(dirname(join(root, path)), { recursive: true });
    if (first !== undefined && first !== path) await link(join(root, first), join(root, path));
    else await dump(restic, [id, join('/', folder, path)], join(root, path), afterRead);
    const places = ['', ...parentsOf(path), path];
    for (const [at, each] of [...way.entries()].reverse()) await imitate(join(root, places[at] ?? ''), each);
  }
  return true;
}

async function dump(
  restic: Restic,
  args: readonly string[],
  path: string,
  afterRead: (bytes: number) => void,
): Promise<void> {
  await using file = await open(path, 'wx', 0o600);
  const output = new PassThrough();
  const dumping = restic.run(['dump', '--quiet', '--no-lock', ...args], { output, afterRead }).then(
    () => output.end(),
    (error: unknown) => output.destroy(error as Error),
  );
  try {
    await writeWithHoles(file, output);
  } finally {
    await dumping;
  }
}

async function imitate(path: string, { uid, gid, mode, mtimeNs, xattrs }: SavedEntry): Promise<void> {
  await using made = await open(path);
  if (mayChangeOwners()) await made.chown(uid, gid);
  writeXattrs(made.fd, xattrs);
  await made.chmod(mode);
  setMtime(made.fd, BigInt(mtimeNs));
}

async function hasZeros(path: Buffer | string, bytes: number): Promise<boolean> {
  await using file = await open(path);
  const probe = Buffer.alloc(PROBE_BYTES);
  for (let at = 0; at + PROBE_BYTES <= bytes; at += PROBE_EVERY_BYTES) {
    await file.read(probe, 0, PROBE_BYTES, at);
    if (probe.every((byte) => byte === 0)) return true;
  }
  return false;
}

async function punch(file: FileHandle): Promise<void> {
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  for (let offset = 0; ;) {
    const { bytesRead } = await file.read(buffer, 0, CHUNK_BYTES, offset);
    if (bytesRead === 0) return;
    for (const { start, end, isHole } of runsOf(buffer.subarray(0, bytesRead), offset))
      if (isHole)
        unless(['ENOTSUP'], () =>
          systemCall('fallocate', file.fd, PUNCH_HOLE_KEEPING_SIZE, offset + start, end - start),
        );
    offset += bytesRead;
  }
}
