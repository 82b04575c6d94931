import { closeSync, openSync, readSync, statfsSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { UNPACK_RESERVE_MIB } from '../../../lib/files/keep-room.ts';
import { freeBuffer } from './free-buffer.ts';

const MIB = 1024 ** 2;
const PAGE_BYTES = MIB;
/** More than a batch, so that only a long freeze writes to the disk. */
const PAGES_MAX = 24;

/** The batch that the holder has not stored yet. */
export class Spool {
  bytes = 0;
  readonly #dir: string;
  #pages: Buffer[] = [];
  /** The pages of the last batch, if it was full. */
  #spare: Buffer[] = [];
  #file: number | null = null;
  #fileBytes = 0;

  constructor(dir: string) {
    this.#dir = dir;
  }

  append(data: Buffer): void {
    for (let done = 0; done < data.length;) {
      const at = this.bytes % PAGE_BYTES;
      const page = (at === 0 ? undefined : this.#pages.at(-1)) ?? this.#addPage();
      const copied = data.copy(page, at, done);
      done += copied;
      this.bytes += copied;
    }
  }

  /** Returns up to a page, in memory that can be handed to another thread. */
  read(offset: number): Uint8Array {
    const at = offset % PAGE_BYTES;
    const data = Buffer.allocUnsafeSlow(Math.min(PAGE_BYTES - at, this.bytes - offset));
    if (this.#file !== null && offset < this.#fileBytes) readSync(this.#file, data, 0, data.length, offset);
    else this.#pages[Math.floor((offset - this.#fileBytes) / PAGE_BYTES)]?.copy(data, 0, at);
    return data;
  }

  /** @param isMoreDue keeps the pages for the next batch */
  clear(isMoreDue: boolean): void {
    this.#spare.push(...this.#pages);
    if (!isMoreDue) for (const page of this.#spare.splice(0)) freeBuffer(page);
    if (this.#file !== null) closeSync(this.#file);
    this.#file = null;
    this.#pages = [];
    this.bytes = 0;
    this.#fileBytes = 0;
  }

  #addPage(): Buffer {
    const oldest = this.#pages.length < PAGES_MAX ? undefined : this.#pages.shift();
    if (oldest !== undefined) this.#spill(oldest);
    const page = oldest ?? this.#spare.pop() ?? Buffer.allocUnsafeSlow(PAGE_BYTES);
    this.#pages.push(page);
    return page;
  }

  #spill(page: Buffer): void {
    const { bavail, bsize } = statfsSync(this.#dir);
    if (bavail * bsize < UNPACK_RESERVE_MIB * MIB)
      throw Object.assign(new Error('No space left'), { code: 'ENOSPC' });
    if (this.#file === null) {
      this.#file = openSync(join(this.#dir, 'spool'), 'w+', 0o600);
      unlinkSync(join(this.#dir, 'spool'));
    }
    writeFileSync(this.#file, page);
    this.#fileBytes += PAGE_BYTES;
  }
}
