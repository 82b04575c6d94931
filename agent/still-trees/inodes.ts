import { chmodSync, chownSync, closeSync, fstatSync, type BigIntStats } from 'node:fs';
import { openHandle, pathOf, setMtime, targetOf } from '../lib/volume-files/handles.ts';
import { unless } from '../lib/volume-files/system-calls.ts';
import { readXattrs, writeXattrs, type Xattrs } from '../lib/volume-files/xattrs.ts';

/** `stats` are from when it was opened. */
export type Inode = Disposable & {
  readonly handle: number;
  readonly id: string;
  readonly stats: BigIntStats;
};

export type Meta = {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
  readonly mtimeNs: string;
  readonly xattrs: Xattrs;
  readonly target: string | null;
};

/** In a dyno's tree, `name` must be a single name. Null if it is gone. */
export function openInode(folder: number, name: string): Inode | null {
  const handle = openHandle(folder, name);
  if (handle === null) return null;
  const stats = statsOf(handle);
  return { handle, id: idOf(stats), stats, [Symbol.dispose]: () => closeSync(handle) };
}

export function mustOpenInode(folder: number, name: string): Inode {
  const inode = openInode(folder, name);
  if (inode === null) throw new Error(`"${name}" was deleted`);
  return inode;
}

export function statsOf(handle: number): BigIntStats {
  return fstatSync(handle, { bigint: true });
}

export function idOf({ dev, ino }: Pick<BigIntStats, 'dev' | 'ino'>): string {
  return `${ino}-${dev}`;
}

/** Omits ctime, which also changes when a file gains or loses a name. */
export function stampOf({ size, mtimeNs, mode, uid, gid }: BigIntStats): string {
  return [size, mtimeNs, mode, uid, gid].join();
}

/** The JSON of a `Meta`. */
export function readMeta({ handle, stats }: Inode): string {
  return JSON.stringify({
    uid: Number(stats.uid),
    gid: Number(stats.gid),
    mode: Number(stats.mode) & 0o7777,
    mtimeNs: String(stats.mtimeNs),
    xattrs: stats.isSymbolicLink() ? [] : readXattrs(handle),
    target: stats.isSymbolicLink() ? targetOf(handle) : null,
  } satisfies Meta);
}

export function writeMeta(folder: number, name: string, json: string): void {
  const { uid, gid, mode, mtimeNs, xattrs, target } = JSON.parse(json) as Meta;
  using inode = mustOpenInode(folder, name);
  // An ordinary user cannot give files away.
  unless(['EPERM'], () => chownSync(pathOf(inode.handle), uid, gid));
  if (target === null) {
    writeXattrs(inode.handle, xattrs);
    chmodSync(pathOf(inode.handle), mode);
  }
  setMtime(inode.handle, BigInt(mtimeNs));
}
