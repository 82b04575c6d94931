import { statfs } from 'node:fs/promises';
import { PlatformError } from '../../../src/errors.ts';
import { UNPACK_RESERVE_MIB } from '../../lib/files/keep-room.ts';

const MIB = 1024 ** 2;
/** A block, a name and the rows in the index. */
export const NODE_BYTES = 5000;
const SPARE_INODES = 100;
/** With less than this, a disk may well be full before the rounds in a journal are applied. */
const AMPLE = { bytes: 2 * UNPACK_RESERVE_MIB * MIB, inodes: 10_000 } as const;

/**
 * Keeps room to apply a batch, even where the disk's reserve may be used. A small one may use half of that room,
 * because it may delete files.
 * @returns whether there is also ample room
 */
export async function needRoom(dir: string, bytes: number, newNodes: number): Promise<boolean> {
  const { bavail, bsize, files, ffree } = await statfs(dir);
  const keptBytes = (UNPACK_RESERVE_MIB * MIB) / (bytes < MIB ? 2 : 1);
  const freeBytes = bavail * bsize - bytes - newNodes * NODE_BYTES;
  const freeInodes = files === 0 ? Infinity : ffree - newNodes;
  if (freeInodes >= SPARE_INODES && freeBytes >= keptBytes)
    return freeInodes >= AMPLE.inodes && freeBytes >= AMPLE.bytes;
  throw new PlatformError(
    'disk_full',
    `The receiving host has no space left, because ${UNPACK_RESERVE_MIB} MiB must stay free`,
  );
}
