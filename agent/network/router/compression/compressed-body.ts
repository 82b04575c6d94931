/*
 * A head cannot be taken back, so it waits until a sample of the body has shown that compression pays. That wait is
 * short, and happens once. After it, each piece from the dyno goes out at once.
 */
import type { CompressionBudget } from '../../../../src/network/routing/compression/compression-budget.ts';
import { COMPRESSED_BYTES_MIN } from '../../../../src/network/routing/compression/negotiate.ts';
import { scanBody } from '../../../../src/network/routing/http1/body-framing.ts';
import type { BodyScanner } from '../../../../src/network/routing/http1/body-scanner.ts';
import { ChunkedScanner } from '../../../../src/network/routing/http1/chunked-scanner.ts';
import type { BodyLength, Header } from '../../../../src/network/routing/http1/http-syntax.ts';
import { GzipWriter, STORED_BYTES_MAX } from './gzip-writer.ts';

/** Receives exactly one of the two starts. */
export interface BodyOutput {
  /** The body stays as it is. `received` has the dyno's framing, and the rest must bypass the `CompressedBody`. */
  startPlain(received: readonly Buffer[]): void;
  startGzip(length: number | 'chunked'): void;
  /** Returns the compressed form of a whole body, if it is known. */
  recall?(content: Buffer): Buffer | null;
  remember?(content: Buffer, gzip: Buffer): void;
  /** Takes compressed content, without framing. */
  send(content: Buffer): void;
}

/** The sample of a body whose length is known. It must pay for the worst case of all the rest. */
const SAMPLE_BYTES = 32 * 1024;
/** More than the headers that compression adds, gzip's trailer and the last chunk. */
const FIXED_COST_BYTES = 128;
/** More than the header of a stored block and the framing of a chunk. */
const PIECE_COST_BYTES = 16;
/** A smaller gain is not worth the CPU time. */
const SAVED_SHARE_MIN = 0.1;
/** A body with a length is rarely a live stream, so its sample may take this many times as long. */
const KNOWN_LENGTH_WAITS = 10;

/** Compresses one response body, or finds that it should stay as it is. */
export class CompressedBody {
  readonly trailers: Header[] = [];
  readonly #budget: CompressionBudget;
  readonly #output: BodyOutput;
  readonly #scanner: BodyScanner;
  readonly #gzip: GzipWriter;
  readonly #length: number | null;
  readonly #waitMs: number;
  #state: 'sampling' | 'compressing' | 'done' = 'sampling';
  /** The dyno's bytes with their framing, while sampling. */
  #received: Buffer[] = [];
  /** Content that has not been compressed yet. */
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #receivedBytes = 0;
  #compressedBytes = 0;
  /** What the client has been spared so far, after all costs. */
  #savedBytes = -FIXED_COST_BYTES;
  #timer: NodeJS.Timeout | null = null;

  /** @param budget has admitted this response, which leaves it in `close` */
  constructor(length: BodyLength, budget: CompressionBudget, waitMs: number, output: BodyOutput) {
    this.#budget = budget;
    this.#output = output;
    this.#scanner = length === 'chunked' ? new ChunkedScanner(false, this.trailers) : scanBody(length);
    this.#gzip = new GzipWriter(budget);
    this.#length = typeof length === 'number' ? length : null;
    this.#waitMs = this.#length === null ? waitMs : waitMs * KNOWN_LENGTH_WAITS;
  }

  /** Whether the head has already waited for a later read. */
  get isWaiting(): boolean {
    return this.#timer !== null;
  }

  /** @param chunk has the dyno's framing, and is valid only during this call */
  push(chunk: Buffer): void {
    const known = chunk.length === this.#length ? this.#output.recall?.(chunk) : null;
    if (known != null) {
      this.close();
      this.#output.startGzip(known.length);
      return this.#output.send(known);
    }
    const own = Buffer.from(chunk);
    if (this.#state === 'sampling') this.#received.push(own);
    this.#receivedBytes += own.length;
    this.#scanner.push(own, 0, (content) => {
      this.#waiting.push(content);
      this.#waitingBytes += content.length;
    });
    if (this.#scanner.isDone) return this.end();
    if (this.#state === 'compressing') {
      if (this.#waitingBytes > 0 && this.#canAffordPiece()) this.#output.send(this.#compress(false));
    } else if (this.#receivedBytes >= SAMPLE_BYTES || (this.#length === null && this.#hasSample))
      this.#choose(false);
  }

  /** Call when the dyno has sent nothing more for now. */
  wait(): void {
    if (this.#state === 'sampling') this.#timer ??= setTimeout(() => this.#choose(false), this.#waitMs);
  }

  /** Call only after a complete body. Gzip's trailer tells the client that nothing is missing. */
  end(): void {
    if (this.#state === 'sampling') return this.#choose(true);
    if (this.#state === 'done') return;
    this.#output.send(this.#compress(true));
    this.close();
  }

  /** Passes on a sample that is still waiting, without compression. */
  giveUp(): void {
    if (this.#state !== 'sampling') return;
    const received = this.#received;
    this.close();
    this.#output.startPlain(received);
  }

  close(): void {
    if (this.#state === 'done') return;
    this.#stopSampling('done');
    this.#budget.leave();
  }

  get #hasSample(): boolean {
    return this.#waitingBytes >= COMPRESSED_BYTES_MIN;
  }

  #choose(isWhole: boolean): void {
    if (!this.#hasSample) return this.giveUp();
    const bytes = this.#waitingBytes;
    const [first] = this.#waiting;
    const compressed = this.#compress(isWhole);
    if (this.#savedBytes < Math.max(bytes * SAVED_SHARE_MIN, this.#reserveBytes)) return this.giveUp();
    if (first?.length === this.#length) this.#output.remember?.(first, compressed);
    if (isWhole) this.close();
    else this.#stopSampling('compressing');
    this.#output.startGzip(isWhole && this.trailers.length === 0 ? compressed.length : 'chunked');
    this.#output.send(compressed);
  }

  #stopSampling(state: 'compressing' | 'done'): void {
    this.#state = state;
    this.#received = [];
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  #compress(isLast: boolean): Buffer {
    const [first] = this.#waiting;
    const content = first !== undefined && this.#waiting.length === 1 ? first : Buffer.concat(this.#waiting);
    this.#waiting = [];
    this.#waitingBytes = 0;
    const compressed = this.#gzip.write(content, isLast);
    this.#compressedBytes += content.length;
    this.#savedBytes += content.length - compressed.length - PIECE_COST_BYTES;
    return compressed;
  }

  /** What the rest of a known length costs if none of it shrinks, and it goes out in full blocks. */
  get #reserveBytes(): number {
    const left = (this.#length ?? 0) - this.#compressedBytes;
    return left <= 0 ? 0 : Math.ceil(left / STORED_BYTES_MAX) * 2 * PIECE_COST_BYTES;
  }

  /** Many small pieces that do not shrink could make the response longer than the app's. They are then gathered. */
  #canAffordPiece(): boolean {
    if (this.#length === null || this.#waitingBytes >= STORED_BYTES_MAX) return true;
    return this.#savedBytes - 2 * PIECE_COST_BYTES >= this.#reserveBytes;
  }
}
