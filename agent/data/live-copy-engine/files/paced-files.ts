import { closeSync } from 'node:fs';
import { BULK_BYTES, FIRST_DISK_PACE, nextStepBytes, stepDiskPace } from '../../../../src/lib/limits/pace.ts';
import { systemCall, unless } from '../../../lib/files/system-calls.ts';
import { isHurried } from '../haste.ts';

/** Flags of sync_file_range(2). */
const [WRITE, WRITE_AND_WAIT] = [2, 7];
const PAGE_BYTES = 4096;
const OPEN_FILES_MAX = 256;

/** A host keeps all its mirrors in one folder. */
let pace = FIRST_DISK_PACE;

/**
 * Sends a batch's contents to the disk in the steps of `src/lib/limits/pace.ts`. A step may span many files, so it only
 * waits for their pages. It commits no journal and flushes no cache: the batch's own sync does that, once.
 */
export class PacedFiles implements Disposable {
  readonly #haste: Int32Array | undefined;
  /** Those of this step. The last is being written. */
  readonly #fds: number[] = [];
  #dirtyBytes = 0;
  readonly #isBulk: boolean;

  constructor(batchBytes: number, haste?: Int32Array) {
    this.#isBulk = batchBytes > BULK_BYTES;
    this.#haste = haste;
  }

  /** Takes over the descriptor of the next file. */
  add(fd: number): number {
    if (this.#fds.push(fd) >= OPEN_FILES_MAX) this.#step();
    return fd;
  }

  wrote(bytes: number): void {
    this.#dirtyBytes += Math.max(bytes, PAGE_BYTES);
    if (this.#dirtyBytes >= nextStepBytes(pace)) this.#step();
  }

  [Symbol.dispose](): void {
    for (const fd of this.#fds.splice(0)) closeSync(fd);
  }

  #step(): void {
    if (this.#isBulk && this.#dirtyBytes > 0 && !(this.#haste !== undefined && isHurried(this.#haste))) {
      const startedAt = performance.now();
      // A sandbox may lack the call.
      unless(['ENOSYS', 'EPERM', 'EINVAL', 'ENOTSUP'], () => {
        for (const flags of [WRITE, WRITE_AND_WAIT])
          for (const fd of this.#fds) systemCall('syncFileRange', fd, 0, 0, flags);
      });
      pace = stepDiskPace(pace, this.#dirtyBytes, performance.now() - startedAt);
    }
    this.#dirtyBytes = 0;
    for (const fd of this.#fds.splice(0, this.#fds.length - 1)) closeSync(fd);
  }
}
