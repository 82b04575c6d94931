import {
  chmodSync,
  closeSync,
  constants,
  copyFileSync,
  ftruncateSync,
  openSync,
  readSync,
  renameSync,
  statfsSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { PlatformError } from '../../../src/errors.ts';
import { UNPACK_RESERVE_MIB } from '../../lib/files/keep-room.ts';
import { nextData, openToRead, pathOf } from '../lib/volume-files/handles.ts';
import type { Inode } from './inodes.ts';

const MIB = 2 ** 20;
const BLOCK_BYTES = 256 * 1024;

/** Makes staged copies, and brings them up to date. */
export class FileCopier {
  readonly #dir: string;
  readonly #mustGoOn: () => void;
  readonly #blocks = [Buffer.allocUnsafe(BLOCK_BYTES), Buffer.allocUnsafe(BLOCK_BYTES)] as const;
  #canClone = true;

  constructor(dir: string, mustGoOn: () => void) {
    this.#dir = dir;
    this.#mustGoOn = mustGoOn;
  }

  roomBytes(): number {
    const { bavail, bsize } = statfsSync(this.#dir);
    return bavail * bsize - UNPACK_RESERVE_MIB * MIB;
  }

  mustHaveRoom(bytes: number): void {
    const lackingMiB = Math.ceil((bytes - this.roomBytes()) / MIB);
    if (lackingMiB <= 0) return;
    throw new PlatformError(
      'disk_full',
      `The volume's host needs at least ${lackingMiB} MiB more free space for temporary copies of the files that change`,
      { hint: 'Free some space there, or give the volume a live copy, which backups then read instead' },
    );
  }

  /** `to` must not be a hard link to a file of the volume. */
  copy({ handle, stats }: Inode, to: string, isNew: boolean): void {
    if (this.#clone(handle, to)) return;
    if (isNew) this.mustHaveRoom(Number(stats.blocks) * 512);
    using files = new DisposableStack();
    const source = files.adopt(openToRead(handle), closeSync);
    const copy = files.adopt(openSync(to, isNew ? 'wx+' : 'r+', 0o600), closeSync);
    const size = Number(stats.size);
    const [fresh, old] = this.#blocks;
    ftruncateSync(copy, size);
    for (let at = 0; at < size; at += BLOCK_BYTES) {
      this.#mustGoOn();
      at = Math.min(nextData(source, at) ?? size, nextData(copy, at) ?? size, size);
      const length = readSync(source, fresh, 0, readSync(copy, old, 0, BLOCK_BYTES, at), at);
      if (fresh.compare(old, 0, length, 0, length) === 0) continue;
      this.mustHaveRoom(length);
      for (let done = 0; done < length;) done += writeSync(copy, fresh, done, length - done, at + done);
    }
  }

  #clone(handle: number, to: string): boolean {
    if (!this.#canClone) return false;
    // Node deletes the destination if it cannot make a reflink.
    const clone = join(this.#dir, 'clone');
    try {
      copyFileSync(pathOf(handle), clone, constants.COPYFILE_FICLONE_FORCE);
    } catch {
      this.#canClone = false;
      return false;
    }
    chmodSync(clone, 0o600);
    renameSync(clone, to);
    return true;
  }
}
