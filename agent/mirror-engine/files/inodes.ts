import { type BigIntStats, closeSync, fstatSync } from 'node:fs';
import { readXattrs } from '../../lib/volume-files/xattrs.ts';
import type { Attributes, Kind } from './changes.ts';

export function statOf(handle: number): BigIntStats {
  return fstatSync(handle, { bigint: true });
}

export function closing(fd: number): Disposable {
  return { [Symbol.dispose]: () => closeSync(fd) };
}

/** Null for sockets and devices, which are not copied. */
export function kindOf(stat: BigIntStats): Kind | null {
  if (stat.isFile()) return 'file';
  if (stat.isDirectory()) return 'folder';
  if (stat.isSymbolicLink()) return 'symlink';
  return stat.isFIFO() ? 'fifo' : null;
}

/** Device numbers change at a boot, so they count only within another file system, such as a btrfs subvolume. */
export function inodeOf(stat: BigIntStats, rootDevice: bigint): string {
  return stat.dev === rootDevice ? `${stat.ino}` : `${stat.dev}:${stat.ino}`;
}

/** Stamps are only tested for equality, so a stepped clock does no harm. */
export function stampOf(stat: BigIntStats): string {
  return `${contentStampOf(stat)}${stat.ctimeNs.toString(36)}`;
}

/** The start of a stamp, which `chown`, `chmod` and `link` leave alone. */
export function contentStampOf(stat: BigIntStats): string {
  return `${stat.size} ${stat.mtimeNs.toString(36)} `;
}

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
