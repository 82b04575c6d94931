import { freeBuffer } from './files/free-buffer.ts';

/** More than a full batch, so that only that of a long freeze does not fit. Untouched pages cost nothing. */
const BUFFER_BYTES = 20 * 1024 ** 2;

/** Collects a batch that goes straight into the files. One buffer fills while the file thread has the other. */
export class BatchMemory {
  bytes = 0;
  #filling: Buffer | null = null;
  #spare: Uint8Array | null = null;

  /** False if the data does not fit. */
  append(pieces: readonly Buffer[]): boolean {
    if (pieces.reduce((sum, { length }) => sum + length, this.bytes) > BUFFER_BYTES) return false;
    if (this.#filling === null) {
      this.#filling =
        this.#spare === null ? Buffer.allocUnsafeSlow(BUFFER_BYTES) : Buffer.from(this.#spare.buffer);
      this.#spare = null;
    }
    for (const piece of pieces) this.bytes += piece.copy(this.#filling, this.bytes);
    return true;
  }

  take(): Buffer {
    const batch = this.#filling?.subarray(0, this.bytes) ?? Buffer.alloc(0);
    [this.#filling, this.bytes] = [null, 0];
    return batch;
  }

  giveBack(batch: Uint8Array): void {
    this.#spare = batch;
  }

  clear(): void {
    for (const buffer of [this.#filling, this.#spare]) if (buffer !== null) freeBuffer(buffer);
    [this.#filling, this.#spare, this.bytes] = [null, null, 0];
  }
}
