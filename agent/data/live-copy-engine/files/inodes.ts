import { type BigIntStats, closeSync } from 'node:fs';

export function closing(fd: number): Disposable {
  return { [Symbol.dispose]: () => closeSync(fd) };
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
