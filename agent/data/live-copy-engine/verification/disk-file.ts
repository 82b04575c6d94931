import { chmodSync, closeSync, constants, openSync, readSync } from 'node:fs';
import { openToRead, pathOf, setMtime } from '../../lib/volume-files/handles.ts';
import { hasCode, systemCall, unless } from '../../../lib/files/system-calls.ts';
import { statOf } from '../../lib/volume-files/inodes.ts';
import { punch, writeRuns } from '../files/apply-batch.ts';
import { CHUNK_BYTES } from '../files/changes.ts';
import { closing } from '../files/inodes.ts';

const F_SETFL = 4;
/** Direct IO needs memory that is aligned to the disk's blocks. */
const ALIGN_BYTES = 64 * 1024;
/** EIO, and EBADMSG and EUCLEAN, with which file systems report bad metadata. Node has no names for those. */
const DISK_FAULTS = [-5, -74, -117];

let aligned: Buffer | undefined;

/** Reads past the page cache. The cache would hide damage, and a whole walk would push the app's files out of it. */
export class DiskFile implements Disposable {
  readonly fd: number;

  constructor(handle: number) {
    this.fd = openToRead(handle);
    const setFlags = (flags: number): number | null =>
      unless(['EINVAL', 'EPERM'], () => systemCall('fcntl', this.fd, F_SETFL, flags));
    if (setFlags(constants.O_DIRECT | constants.O_NOATIME) === null) setFlags(constants.O_DIRECT);
  }

  /** Null if the disk fails. The result is valid until the next call. */
  read(chunk: number): Buffer | null {
    const buffer = (aligned ??= alignedBuffer());
    const read = (): Buffer =>
      buffer.subarray(0, readSync(this.fd, buffer, 0, CHUNK_BYTES, chunk * CHUNK_BYTES));
    try {
      const data = unless(['EINVAL'], read);
      // Some file systems accept the flag, and then refuse the read.
      if (data === null) systemCall('fcntl', this.fd, F_SETFL, 0);
      return data ?? read();
    } catch (error) {
      if (isDiskFault(error)) return null;
      throw error;
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.fd);
  }
}

export function isDiskFault(error: unknown): boolean {
  return hasCode(error, ['EIO']) || DISK_FAULTS.includes((error as NodeJS.ErrnoException).errno ?? 0);
}

/** Writes in place, so that open descriptors and hard links see it. Keeps mode and mtime. */
export function rewriteChunk(handle: number, chunk: number, data: Buffer): void {
  const [{ mode, mtimeNs }, path, offset] = [statOf(handle), pathOf(handle), chunk * CHUNK_BYTES];
  // Fails before the write if the agent may not set the time afterwards.
  setMtime(handle, mtimeNs);
  try {
    if ((mode & 0o200n) === 0n) chmodSync(path, Number(mode | 0o200n));
    const fd = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
    using _ = closing(fd);
    const write = (): void => writeRuns(fd, offset, [[0, data.length]], data);
    if (unless(['EIO'], write) !== null) return;
    // The kernel reads a block before it writes a part of it.
    punch(fd, offset, offset + CHUNK_BYTES);
    write();
  } finally {
    if (statOf(handle).mode !== mode) chmodSync(path, Number(mode));
    setMtime(handle, mtimeNs);
  }
}

function alignedBuffer(): Buffer {
  const memory = Buffer.allocUnsafeSlow(CHUNK_BYTES + ALIGN_BYTES);
  // `memset` returns the address.
  const start = ALIGN_BYTES - (systemCall('memset', memory, 0, 0) % ALIGN_BYTES);
  return memory.subarray(start, start + CHUNK_BYTES);
}
