import { join } from 'node:path';
import { pipeline, Readable, type Transform } from 'node:stream';
import { constants, createZstdCompress, createZstdDecompress } from 'node:zlib';
import { explain, PlatformError } from '../../../../src/errors.ts';
import type { HistoryStore } from '../../../../src/ledger/wal-history/history-types.ts';
import { joined, peek } from '../../../../src/lib/collections/peek.ts';
import { sealStream, unsealStream } from '../../../../outside/age.ts';
import { storageOf } from '../backup-files.ts';
import { DirectoryStorage } from '../directory-storage.ts';
import type { Chunks } from '../parts.ts';
import type { BackupStorage } from '../storage.ts';
import { LARGE_CHUNKS } from '../../../lib/archives/zstd-files.ts';
import { HISTORY_KEY, type HistoryParts } from './history-parts.ts';
import { reserveMiB } from '../../../../src/lib/limits/disk-reserve.ts';
import { DIRECT_CALLS, type FileCalls } from '../folder-helper/file-calls.ts';
import { helperCalls } from '../folder-helper/helper-calls.ts';

/** The key is random, so stretching it would add nothing. */
const WORK_FACTOR = 1;
const CHECK_BYTES = 16 * 1024 ** 2;

/** The files of one store: compressed, with a checksum, and sealed outside the data directory. */
export class StoreFiles {
  readonly #storage: BackupStorage;
  readonly #store: HistoryStore;
  readonly #key: string | null;
  readonly #calls: FileCalls;
  readonly #folder: string;

  constructor(parts: Omit<HistoryParts, 'engine'>, store: HistoryStore) {
    const { id, key, target } = store;
    this.#store = store;
    this.#folder = target.type === 'directory' ? target.path : join(parts.folder, id);
    this.#calls = target.type === 'directory' ? helperCalls(target.path) : DIRECT_CALLS;
    this.#storage = storageOf(parts, target) ?? new DirectoryStorage(this.#folder, { calls: this.#calls });
    this.#key = key === null ? null : parts.localPeer.open('cluster', HISTORY_KEY, key);
  }

  async prepare(): Promise<void> {
    if (this.#store.target.type !== 'peer') return;
    await this.#calls.makeFolderDurably(this.#folder);
    await this.#storage.check().catch(() => this.#storage.prepare());
  }

  async mustFit(neededMiB: number): Promise<void> {
    if (this.#store.target.type !== 's3') await this.#mustHaveRoom(neededMiB).catch(unavailable);
  }

  /**
   * Replaces a file of the same name.
   * @param isVital may use the disk's reserve
   * @returns the stored size
   */
  async write(name: string, chunks: Chunks, isVital: boolean = false): Promise<number> {
    const key = this.#key;
    const mustHaveRoom =
      isVital || this.#store.target.type === 's3' ? null : (): Promise<void> => this.#mustHaveRoom(0);
    let [bytes, checkAt] = [0, 0];
    async function* stored(): Chunks {
      const zstd = createZstdCompress({ params: { [constants.ZSTD_c_checksumFlag]: 1 } });
      await using packed = through(chunks, zstd);
      for await (const chunk of key === null ? packed : sealStream(packed, key, WORK_FACTOR)) {
        if (mustHaveRoom !== null && bytes >= checkAt) {
          await mustHaveRoom();
          checkAt = bytes + CHECK_BYTES;
        }
        bytes += chunk.length;
        yield chunk;
      }
    }
    await this.#storage.write(this.#nameOf(name), stored()).catch(unavailable);
    return bytes;
  }

  /** @throws PlatformError `not_found` if the place is available and lacks the file */
  async *read(name: string): Chunks {
    try {
      // Unsealing would report a missing file as a damaged one.
      const { head, tail } = await peek(this.#storage.read(this.#nameOf(name)), 1);
      const stored = joined(head, tail);
      yield* through(
        this.#key === null ? stored : unsealStream(stored, this.#key),
        createZstdDecompress(LARGE_CHUNKS),
      );
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') unavailable(cause);
      throw new PlatformError('not_found', `The file "${this.#nameOf(name)}" is missing`, { cause });
    }
  }

  /** False also if the place is unavailable. */
  async has(name: string): Promise<boolean> {
    const opened = await peek(this.#storage.read(this.#nameOf(name)), 1).catch(() => null);
    await opened?.tail[Symbol.asyncIterator]().return?.();
    return opened !== null;
  }

  remove(name: string): Promise<void> {
    return this.#storage.remove(this.#nameOf(name)).catch(unavailable);
  }

  async removeFolder(): Promise<void> {
    if (this.#store.target.type === 'peer')
      await this.#calls.rm(this.#folder, { recursive: true, force: true });
  }

  async #mustHaveRoom(neededMiB: number): Promise<void> {
    const folder = this.#folder;
    const { totalBytes, freeBytes } = await this.#calls.space(folder);
    // Some shares report no size.
    if (totalBytes === 0) return;
    const mib = neededMiB + reserveMiB(totalBytes / 1024 ** 2);
    if (freeBytes < mib * 1024 ** 2)
      throw new PlatformError('disk_full', `The disk of "${folder}" has less than ${mib} MiB free`);
  }

  #nameOf(name: string): string {
    return `kith-history-${this.#store.id}-${name}.zst${this.#key === null ? '' : '.age'}`;
  }
}

/** The reader of the result sees any error. */
function through(chunks: Chunks, transform: Transform): Transform {
  return pipeline(Readable.from(chunks, { objectMode: false }), transform, () => undefined);
}

function unavailable(cause: unknown): never {
  // Disposing of a failed stream throws again, which hides the first error.
  if (cause instanceof SuppressedError) unavailable(cause.suppressed);
  throw cause instanceof PlatformError
    ? cause
    : new PlatformError('unavailable', `Cannot copy a file of the history: ${explain(cause)}`, { cause });
}
