import { freeBuffer } from './free-buffer.ts';

/** More than a full batch, so that only that of a long freeze does not fit. Untouched pages cost nothing. */
export const MEMORY_BYTES = 20 * 1024 ** 2;

/**
 * Collects a batch that goes straight into the files. It lives in the file thread: in the agent's own, each batch would
 * cause a collection of the whole heap.
 */
export class BatchMemory {
  #buffer: Buffer | null = null;
  #bytes = 0;

  /** Frees `data`. */
  write(data: Uint8Array, offset: number): void {
    if (offset !== 0) this.#mustHave(offset);
    (this.#buffer ??= Buffer.allocUnsafeSlow(MEMORY_BYTES)).set(data, offset);
    this.#bytes = offset + data.length;
    freeBuffer(data);
  }

  /** Valid until the next write. */
  take(bytes: number): Buffer {
    const batch = this.#mustHave(bytes).subarray(0, bytes);
    this.#bytes = 0;
    return batch;
  }

  clear(): void {
    if (this.#buffer !== null) freeBuffer(this.#buffer);
    [this.#buffer, this.#bytes] = [null, 0];
  }

  #mustHave(bytes: number): Buffer {
    if (this.#buffer === null || this.#bytes !== bytes) throw new Error('A batch is incomplete');
    return this.#buffer;
  }
}
