import { chownSync, closeSync, type BigIntStats } from 'node:fs';
import { openHandle, pathOf, targetOf } from '../lib/volume-files/handles.ts';
import {
  type Attributes,
  attributesOf,
  type Kind,
  statOf,
  writeAttributes,
} from '../lib/volume-files/inodes.ts';
import { TICK_MS_MAX } from '../../../src/data/backups/staging.ts';
import { unless } from '../../lib/files/system-calls.ts';

/** Several ticks of the kernel's clock. */
const SETTLED_MS = 100;

/** `stats` are from when it was opened. */
export type Inode = Disposable & {
  readonly handle: number;
  readonly id: string;
  readonly stats: BigIntStats;
};

export type Meta = Attributes & { readonly target: string | null };

/** In a dyno's tree, `name` must be a single name. Null if it is gone. */
export function openInode(folder: number, name: string): Inode | null {
  const handle = openHandle(folder, name);
  if (handle === null) return null;
  const stats = statOf(handle);
  return { handle, id: idOf(stats), stats, [Symbol.dispose]: () => closeSync(handle) };
}

export function mustOpenInode(folder: number, name: string): Inode {
  const inode = openInode(folder, name);
  if (inode === null) throw new Error(`"${name}" was deleted`);
  return inode;
}

export function idOf({ dev, ino }: Pick<BigIntStats, 'dev' | 'ino'>): string {
  return `${ino}-${dev}`;
}

/** Omits ctime, which also changes when a file gains or loses a name. */
export function stampOf({ size, mtimeNs, mode, uid, gid }: BigIntStats): string {
  return [size, mtimeNs, mode, uid, gid].join();
}

/** Whether another change could leave the ctime as it is. */
export function isUnsettled({ ctimeNs, ctimeMs }: BigIntStats): boolean {
  return (
    Math.abs(Date.now() - Number(ctimeMs)) < (ctimeNs % 1_000_000_000n === 0n ? TICK_MS_MAX : SETTLED_MS)
  );
}

/** The JSON of a `Meta`. */
export function readMeta({ handle, stats }: Inode): string {
  return JSON.stringify({
    ...attributesOf(handle, stats),
    target: stats.isSymbolicLink() ? targetOf(handle) : null,
  } satisfies Meta);
}

export function writeMeta(folder: number, name: string, kind: Kind, json: string): void {
  const meta = JSON.parse(json) as Meta;
  using inode = mustOpenInode(folder, name);
  // An ordinary user cannot give files away, and a user namespace may lack the owner.
  unless(['EPERM', 'EINVAL'], () => chownSync(pathOf(inode.handle), meta.uid, meta.gid));
  writeAttributes(inode.handle, kind, meta);
}
