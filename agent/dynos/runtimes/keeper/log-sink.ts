import { LineSplitter } from './line-splitter.ts';
import { LogRing } from './log-ring.ts';

/** Splits a dyno's output into timestamped lines and keeps the most recent ones. */
export class LogSink {
  readonly ring = new LogRing();
  readonly #lines: LineSplitter;
  readonly #changed: () => void;
  #timeUs = 0;

  constructor(changed: () => void) {
    this.#changed = changed;
    this.#lines = new LineSplitter((bytes, start, end) => this.ring.append(bytes, start, end, this.#timeUs));
  }

  /** @param data valid only during the call */
  push(data: Buffer): void {
    this.#timeUs = Date.now() * 1000;
    this.#lines.push(data);
    this.#changed();
  }

  /** Flushes the unterminated last line at the end of the output. */
  end(): void {
    this.#timeUs = Date.now() * 1000;
    this.#lines.flush();
  }
}
