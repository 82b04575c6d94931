import type { Duplex } from 'node:stream';
import {
  firstPace,
  PACE_LIFE_MS,
  stepPace,
  UNIT_BYTES,
  type SentUnit,
} from '../../../src/lib/limits/pace.ts';
import { Changes } from '../waiting/changes.ts';

/** How long either side waits for a sign of life. */
export const SILENCE_MS = 90_000;

/** Writes at the pace of `src/lib/limits/pace.ts`. The reader answers each unit with one byte. */
export class PacedWriter {
  readonly #channel: Duplex;
  readonly #changes = new Changes();
  readonly #sent: SentUnit[] = [];
  #beganAt = performance.now();
  #pace = firstPace(this.#beganAt);
  /** Written bytes that do not fill a unit yet. */
  #oddBytes = 0;
  #isOver = false;

  constructor(channel: Duplex) {
    this.#channel = channel;
    channel.on('data', ({ length }: Buffer) => {
      for (const unit of this.#sent.splice(0, length))
        this.#pace = stepPace(this.#pace, unit, performance.now());
      this.#changes.announce();
    });
    channel.on('drain', () => this.#changes.announce());
    for (const event of ['end', 'error', 'close'])
      channel.on(event, () => {
        this.#isOver = true;
        this.#changes.announce();
      });
  }

  /** The reader has left or stalled. Further writes are dropped. */
  get isOver(): boolean {
    return this.#isOver || this.#channel.destroyed;
  }

  /** Calls must not overlap. */
  async write(bytes: Buffer): Promise<void> {
    if (performance.now() - this.#beganAt > PACE_LIFE_MS) {
      await this.#until(() => this.#sent.length === 0);
      this.#beganAt = performance.now();
      this.#pace = firstPace(this.#beganAt);
    }
    for (let rest = bytes; rest.length > 0;) {
      await this.#until(() => this.#sent.length < this.#pace.window && !this.#channel.writableNeedDrain);
      if (this.isOver) return;
      const slice = rest.subarray(
        0,
        Math.max(0, (this.#pace.window - this.#sent.length) * UNIT_BYTES - this.#oddBytes),
      );
      for (this.#oddBytes += slice.length; this.#oddBytes >= UNIT_BYTES; this.#oddBytes -= UNIT_BYTES)
        this.#sent.push({ at: performance.now(), ahead: this.#sent.length + 1 });
      this.#channel.write(slice);
      rest = rest.subarray(slice.length);
    }
  }

  /** Waits until the reader has everything. */
  async end(): Promise<void> {
    if (!this.isOver) this.#channel.end();
    await this.#until(() => false);
  }

  async #until(condition: () => boolean): Promise<void> {
    if (!(await this.#changes.when(() => this.isOver || condition(), { withinMs: SILENCE_MS })))
      this.#channel.destroy();
  }
}
