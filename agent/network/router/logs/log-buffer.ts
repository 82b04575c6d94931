import type { AppId } from '../../../../src/ids.ts';
import type { RouterLog } from '../../../../src/interfaces/router.ts';
import { unpackLines } from '../../../../src/monitoring/logs/packed-lines.ts';

export type LogBatch = {
  readonly lines: readonly RouterLog[];
  readonly dropped: number;
  /** `dropped` by app. Absent for packed lines. */
  readonly lost?: readonly (readonly [app: AppId, count: number])[];
};

/** A full batch leaves at once, before the garbage collector has to move its lines. */
const BATCH_LINES_MAX = 128;
const BATCH_EVERY_MS = 50;

/**
 * Holds the log lines that the agent cannot take in packed form, because it is down or slow. If the buffer fills,
 * the oldest lines are dropped and counted.
 */
export class LogBuffer {
  readonly #linesMax: number;
  readonly #send: (batch: LogBatch) => boolean;
  #lines: RouterLog[] = [];
  /** Index of the first unsent line. Avoids an O(n) `shift` per line. */
  #first = 0;
  #dropped = 0;
  readonly #lost = new Map<AppId, number>();
  #timer: NodeJS.Timeout | null = null;

  /** @param send sends a batch; returns false if the agent is disconnected or behind */
  constructor(linesMax: number, send: (batch: LogBatch) => boolean) {
    this.#linesMax = linesMax;
    this.#send = send;
  }

  get isEmpty(): boolean {
    return this.#first === this.#lines.length && this.#dropped === 0;
  }

  /** Takes over the lines of another process, and its count of dropped ones. */
  pushBatch({ lines, dropped, lost = [] }: LogBatch): void {
    this.#dropped += dropped;
    for (const [app, count] of lost) this.#lose(app, count);
    for (const line of lines) this.push(line);
  }

  pushPacked(batch: Buffer): void {
    for (const { app, timeUs, text } of unpackLines(batch)) this.push({ app, timeUs, text });
    this.flush();
  }

  push(line: RouterLog): void {
    this.#lines.push(line);
    const oldest = this.#lines[this.#first];
    if (oldest !== undefined && this.#lines.length - this.#first > this.#linesMax) {
      this.#lose(oldest.app, 1);
      this.#first += 1;
      this.#dropped += 1;
    }
    if (this.#first > this.#linesMax) this.#compact();
    if (this.#lines.length - this.#first === BATCH_LINES_MAX) return this.flush();
    this.#timer ??= setTimeout(() => this.flush(), BATCH_EVERY_MS);
  }

  /** Sends as much as the agent accepts. The rest is retried, even if no further line comes. */
  flush(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    while (this.#first < this.#lines.length || this.#dropped > 0) {
      const lines = this.#lines.slice(this.#first, this.#first + BATCH_LINES_MAX);
      if (!this.#send({ lines, dropped: this.#dropped, lost: [...this.#lost] })) break;
      this.#first += lines.length;
      this.#dropped = 0;
      this.#lost.clear();
    }
    if (this.#first < this.#lines.length)
      this.#timer = setTimeout(() => this.flush(), BATCH_EVERY_MS).unref();
    this.#compact();
  }

  #lose(app: AppId, count: number): void {
    this.#lost.set(app, (this.#lost.get(app) ?? 0) + count);
  }

  #compact(): void {
    this.#lines = this.#lines.slice(this.#first);
    this.#first = 0;
  }
}
