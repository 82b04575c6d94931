import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { addAbortSignal, PassThrough, type Readable } from 'node:stream';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId, BlobId } from '../../../src/ids.ts';
import { IMAGE_BYTES_MAX } from '../../../src/lib/images/manifest.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { PushedBlob } from '../../../src/ledger/registry/registry-types.ts';
import { mustMatchDigest, RegistryError } from './protocol.ts';

const IDLE_MS = 10 * 60_000;

/**
 * A blob that arrives in one or more requests. All of them feed one write to the blob store, which watches the free
 * space and removes the partial file after a failure or a crash.
 */
export class Upload {
  readonly id: string = randomUUID();
  readonly app: AppId;
  readonly #sink = new PassThrough();
  readonly #hash = createHash('sha256');
  readonly #over = new AbortController();
  readonly #idle = setTimeout(() => this.cancel(), IDLE_MS).unref();
  readonly #stored: Promise<PushedBlob>;
  #bytes = 0;
  #isBusy = false;
  #activeAt = performance.now();

  constructor(app: AppId, blobs: Pick<Blobs, 'write'>) {
    this.app = app;
    // The store may not be reading yet when the upload is cancelled. It still receives the error.
    this.#sink.on('error', () => {});
    this.#stored = blobs.write(this.#sink);
    this.#stored.catch((error: unknown) => this.cancel(error));
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The time since the last byte arrived. */
  get idleMs(): number {
    return performance.now() - this.#activeAt;
  }

  get isOver(): boolean {
    return this.#over.signal.aborted;
  }

  /** Throws the reason why the upload ended, such as a full disk. */
  mustBeOpen(): void {
    this.#over.signal.throwIfAborted();
  }

  /** If `body` breaks off, its bytes so far are kept and the client may continue from there. */
  async append(body: Readable, offset: number = this.#bytes): Promise<void> {
    this.#mustBeAt(offset);
    this.#isBusy = true;
    try {
      for await (const chunk of addAbortSignal(this.#over.signal, body)) await this.#write(chunk as Buffer);
    } catch (error) {
      // A failed store destroys the sink first, and then reports the cause.
      if (this.#sink.destroyed) await this.#stored.catch(() => undefined);
      this.mustBeOpen();
      throw error;
    } finally {
      this.#isBusy = false;
    }
  }

  /** Stores the blob durably if it has the digest `wanted`, and otherwise discards it. */
  async finish(wanted: BlobId): Promise<PushedBlob> {
    this.#mustBeAt(this.#bytes);
    this.#isBusy = true;
    try {
      mustMatchDigest(this.#hash.digest('hex'), wanted);
      this.#sink.end();
      return await this.#stored;
    } finally {
      this.cancel();
    }
  }

  cancel(reason: unknown = unknownUpload()): void {
    clearTimeout(this.#idle);
    this.#over.abort(reason);
    this.#sink.destroy(unknownUpload());
  }

  async #write(chunk: Buffer): Promise<void> {
    if (this.#bytes + chunk.length > IMAGE_BYTES_MAX) {
      const hint = 'Use a smaller base image or a multi-stage build';
      this.cancel(
        new PlatformError('too_large', `The layer exceeds the limit of ${IMAGE_BYTES_MAX / 1024 ** 3} GiB`, {
          hint,
        }),
      );
    }
    this.mustBeOpen();
    this.#idle.refresh();
    this.#activeAt = performance.now();
    this.#bytes += chunk.length;
    this.#hash.update(chunk);
    if (!this.#sink.write(chunk)) await once(this.#sink, 'drain', { signal: this.#over.signal });
  }

  #mustBeAt(offset: number): void {
    this.mustBeOpen();
    if (!this.#isBusy && offset === this.#bytes) return;
    const found = this.#isBusy
      ? 'Another chunk is still arriving'
      : `The next chunk must start at byte ${this.#bytes}`;
    throw new RegistryError('BLOB_UPLOAD_INVALID', found, 'Send the chunks one at a time, in order');
  }
}

export function unknownUpload(): RegistryError {
  return new RegistryError(
    'BLOB_UPLOAD_UNKNOWN',
    'The upload has ended, or was started on another peer',
    'Push again',
  );
}
