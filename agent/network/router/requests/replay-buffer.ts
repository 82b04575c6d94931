import { keep } from '../io/wire.ts';

/** Buffers the start of a request body while a retry is possible. */
export class ReplayBuffer {
  readonly #bytesMax: number;
  #chunks: Buffer[] = [];
  #bytes = 0;
  #isForgotten = false;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get chunks(): readonly Buffer[] {
    return this.#chunks;
  }

  get isFull(): boolean {
    return this.#bytes >= this.#bytesMax;
  }

  /** The buffer was discarded, so the request cannot be retried. */
  get isForgotten(): boolean {
    return this.#isForgotten;
  }

  push(chunk: Buffer): void {
    if (this.#isForgotten) return;
    this.#chunks.push(keep(chunk));
    this.#bytes += chunk.length;
  }

  forget(): void {
    this.#isForgotten = true;
    this.#chunks = [];
  }
}
