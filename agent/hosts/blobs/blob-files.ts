import assert from 'node:assert/strict';
import { createHash, randomUUID, type Hash } from 'node:crypto';
import { statSync } from 'node:fs';
import { open, readdir, rm, type FileHandle, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolderDurably, moveDurably } from '../../../outside/replace.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import { isNoSpace } from '../../lib/files/no-space.ts';
import { isBlobId } from '../../lib/peer-service/shapes.ts';
import { freeBytesOf } from '../../lib/files/keep-room.ts';
import { PacedFile } from '../../lib/files/paced-file.ts';
import { unlessUnreadable } from '../../lib/files/unreadable.ts';

const TEMP_PREFIX = 'tmp-';
/** Names an empty file beside a damaged blob. */
const DAMAGED = '.damaged';
const READ_BYTES = 1024 * 1024;
// Bytes written between checks of free space: enough to make the checks cheap, but far less than the reserve.
const FREE_CHECK_BYTES = 16 * 1024 * 1024;

/** A folder of files named by their SHA-256. A file gets its final name only once it is complete and durable. */
export class BlobFiles {
  readonly dir: string;
  readonly #freeBytesMin: number;

  private constructor(dir: string, freeBytesMin: number) {
    this.dir = dir;
    this.#freeBytesMin = freeBytesMin;
  }

  /** Creates the folder, removes partial files left by a crash, and returns the size in bytes of each stored blob. */
  static async open(
    dir: string,
    freeBytesMin: number,
  ): Promise<{ files: BlobFiles; found: Map<BlobId, number>; damaged: Set<BlobId> }> {
    await makeFolderDurably(dir);
    const found = new Map<BlobId, number>();
    const names = new Set(await readdir(dir));
    // There may be tens of thousands, and handing each `stat` to a thread costs more than the call itself.
    for (const name of names) {
      if (name.startsWith(TEMP_PREFIX)) await rm(join(dir, name)).catch(() => undefined);
      else if (isBlobId(name)) {
        const stats = unlessUnreadable(() => statSync(`${dir}/${name}`));
        if (stats !== null) found.set(name, stats.size);
      }
    }
    const damaged = new Set(found.keys().filter((id) => names.has(id + DAMAGED)));
    return { files: new BlobFiles(dir, freeBytesMin), found, damaged };
  }

  path(id: BlobId): string {
    return join(this.dir, id);
  }

  async remove(id: BlobId): Promise<void> {
    for (const suffix of ['', DAMAGED]) await rm(this.path(id) + suffix, { force: true });
  }

  markDamaged(id: BlobId): Promise<void> {
    return writeFile(this.path(id) + DAMAGED, '');
  }

  /** Throws `disk_full` if writing `bytes` would leave less than `freeBytesMin` free. */
  async mustHaveRoom(bytes: number): Promise<void> {
    const free = await freeBytesOf(this.dir);
    if (free - bytes >= this.#freeBytesMin) return;
    const mib = (value: number): number => Math.floor(value / 1024 / 1024);
    throw new PlatformError(
      'disk_full',
      `Cannot store ${mib(bytes) === 0 ? 'a file' : `${mib(bytes)} MiB`} in "${this.dir}": ${mib(free)} MiB are free, and ${mib(this.#freeBytesMin)} MiB must stay free`,
      { hint: 'Free some space on this host, or send the command to another host' },
    );
  }

  async create(): Promise<BlobDraft> {
    await this.mustHaveRoom(0);
    const path = join(this.dir, `${TEMP_PREFIX}${randomUUID()}`);
    return new BlobDraft(this, path, await open(path, 'wx+', 0o600));
  }
}

/** A blob that is being written. It becomes visible only after `commit`. */
export class BlobDraft {
  readonly #files: BlobFiles;
  readonly #path: string;
  readonly #file: FileHandle;
  readonly #paced: PacedFile;
  #hash: Hash = createHash('sha256');
  #bytes = 0;
  /** Bytes written in order are hashed at once. `digest` reads the others back. */
  #hashedBytes = 0;
  #uncheckedBytes = 0;

  constructor(files: BlobFiles, path: string, file: FileHandle) {
    this.#files = files;
    this.#path = path;
    this.#file = file;
    this.#paced = new PacedFile(path);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Writes at different offsets may run concurrently, but must not overlap. */
  async write(chunk: Uint8Array, offset = this.#bytes, isPaced: boolean = false): Promise<void> {
    this.#uncheckedBytes += chunk.length;
    if (this.#uncheckedBytes >= FREE_CHECK_BYTES) {
      await this.#files.mustHaveRoom(this.#uncheckedBytes);
      this.#uncheckedBytes = 0;
    }
    try {
      let done = 0;
      for await (const { length } of isPaced ? this.#paced.slices(chunk) : [chunk])
        for (const end = done + length; done < end;) {
          const { bytesWritten } = await this.#file.write(chunk, done, end - done, offset + done);
          done += bytesWritten;
        }
    } catch (cause) {
      if (!isNoSpace(cause)) throw cause;
      throw new PlatformError('disk_full', `Cannot write to "${this.#files.dir}": no space left`, { cause });
    }
    if (offset === this.#hashedBytes) this.#addToHash(chunk);
    this.#bytes += chunk.length;
  }

  #addToHash(chunk: Uint8Array): void {
    this.#hash.update(chunk);
    this.#hashedBytes += chunk.length;
  }

  /** Discards the bytes written so far, after a hash mismatch. */
  async reset(): Promise<void> {
    await this.#file.truncate(0);
    this.#hash = createHash('sha256');
    this.#bytes = 0;
    this.#hashedBytes = 0;
  }

  async digest(): Promise<BlobId> {
    const buffer = Buffer.allocUnsafe(Math.min(READ_BYTES, this.#bytes - this.#hashedBytes));
    while (this.#hashedBytes < this.#bytes) {
      const { bytesRead } = await this.#file.read(buffer, 0, buffer.length, this.#hashedBytes);
      assert(bytesRead > 0);
      this.#addToHash(buffer.subarray(0, bytesRead));
    }
    const id = this.#hash.copy().digest('hex');
    assert(isBlobId(id));
    return id;
  }

  /** Stores the blob durably under its hash: syncs the file first, then the directory entry. */
  async commit(): Promise<BlobId> {
    const id = await this.digest();
    await this.#file.sync();
    await this.#file.close();
    await rm(this.#files.path(id) + DAMAGED, { force: true });
    await moveDurably(this.#path, this.#files.path(id));
    return id;
  }

  /** Removes the temporary file. Safe to call after `commit`. */
  async discard(): Promise<void> {
    await this.#file.close();
    await rm(this.#path, { force: true });
  }
}
