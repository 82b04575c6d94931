/* What live copies and backups keep of a file, apart from its contents and names. */
import { type BigIntStats, chmodSync, fstatSync } from 'node:fs';
import { pathOf, setMtime } from './handles.ts';
import { readXattrs, writeXattrs, type Xattrs } from './xattrs.ts';

export type Kind = 'file' | 'folder' | 'symlink' | 'fifo';
export type Attributes = {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeNs: string;
  readonly xattrs?: Xattrs;
};

export function statOf(handle: number): BigIntStats {
  return fstatSync(handle, { bigint: true });
}

/** Null for sockets and devices, which are not copied. */
export function kindOf(stat: BigIntStats): Kind | null {
  if (stat.isFile()) return 'file';
  if (stat.isDirectory()) return 'folder';
  if (stat.isSymbolicLink()) return 'symlink';
  return stat.isFIFO() ? 'fifo' : null;
}

/** A mirror's index stores and compares the JSON of this, so the order of the fields must stay. */
export function attributesOf(handle: number, stat: BigIntStats): Attributes {
  const xattrs = stat.isSymbolicLink() ? [] : readXattrs(handle);
  return {
    mode: Number(stat.mode) & 0o7777,
    uid: Number(stat.uid),
    gid: Number(stat.gid),
    mtimeNs: `${stat.mtimeNs}`,
    ...(xattrs.length > 0 && { xattrs }),
  };
}

/** Sets all but the owner. Change that first, because `chown` clears setuid. */
export function writeAttributes(
  handle: number,
  kind: Kind,
  { mode, mtimeNs, xattrs = [] }: Attributes,
): void {
  if (kind !== 'symlink') {
    // An ACL can take away the right to write the other attributes, so it comes last.
    writeXattrs(handle, xattrs.toReversed());
    chmodSync(pathOf(handle), mode);
  }
  setMtime(handle, BigInt(mtimeNs));
}
