import { overflowNotice, type LogDrainMessage } from './drain-frame.ts';
import type { LogLine } from './line.ts';
import type { LogDrainCursor } from './drain-cursor.ts';

/** A log line, and the agent run (`boot`) that assigned its sequence number. */
export type LogDrainLine = { readonly line: LogLine; readonly boot: number };

/** Messages taken from the buffer to be sent together. */
export type LogDrainBatch = {
  /** The messages to send. An overflow notice comes first if earlier messages were dropped. */
  readonly messages: readonly LogDrainMessage[];
  readonly lines: readonly LogDrainLine[];
  /** How many messages were dropped before this batch. `putBack` restores the count. */
  readonly dropped: number;
};

// As on Heroku. https://devcenter.heroku.com/articles/error-codes#l10-drain-buffer-overflow
export const DRAIN_MESSAGES_MAX = 1_024;

/**
 * A bounded buffer of one log drain's unsent lines. On overflow it drops the oldest lines and reports their count to
 * the receiver. `cursor` marks the progress: everything after it in the peers' logs has yet to be sent.
 */
export class LogDrainBuffer {
  readonly cursor: LogDrainCursor;
  #lines: LogDrainLine[] = [];
  #dropped = 0;
  /** The time of the first dropped message, in wall microseconds. */
  #droppedSinceUs = 0;

  constructor(cursor: LogDrainCursor) {
    this.cursor = cursor;
  }

  get isEmpty(): boolean {
    return this.#lines.length === 0 && this.#dropped === 0;
  }

  get size(): number {
    return this.#lines.length;
  }

  push(line: LogDrainLine): void {
    this.#lines.push(line);
    if (this.#lines.length > DRAIN_MESSAGES_MAX) this.#dropOldest();
  }

  /** Counts lost messages for the next overflow notice, including those that never reached the buffer. */
  lose(count: number, nowUs: number): void {
    if (this.#dropped === 0) this.#droppedSinceUs = nowUs;
    this.#dropped += count;
  }

  /** Takes the oldest lines, up to `countMax` lines and `bytesMax` bytes of text. The first may exceed `bytesMax`. */
  take(countMax: number, bytesMax: number, nowUs: number): LogDrainBatch {
    let bytes = 0;
    let count = 0;
    for (const { line } of this.#lines.slice(0, countMax)) {
      bytes += Buffer.byteLength(line.text);
      if (bytes > bytesMax && count > 0) break;
      count += 1;
    }
    const lines = this.#lines.splice(0, count);
    const dropped = this.#dropped;
    const notice = dropped === 0 ? [] : [overflowNotice(dropped, this.#droppedSinceUs, nowUs)];
    this.#dropped = 0;
    return { messages: [...notice, ...lines.map(({ line }) => line)], lines, dropped };
  }

  /** Moves the cursor past a delivered or abandoned batch, so that it is never sent again. */
  settle({ lines }: LogDrainBatch): void {
    for (const { line, boot } of lines) this.cursor.pass(line.peer, { boot, seq: line.seq });
  }

  /** Requeues a batch that may not have been delivered, ahead of newer lines. */
  putBack({ lines, dropped }: LogDrainBatch, nowUs: number): void {
    this.#lines = [...lines, ...this.#lines];
    if (dropped > 0) this.lose(dropped, nowUs);
    while (this.#lines.length > DRAIN_MESSAGES_MAX) this.#dropOldest();
  }

  #dropOldest(): void {
    const oldest = this.#lines.shift();
    if (oldest === undefined) return;
    // Do not move the cursor: older lines may still be in flight.
    this.lose(1, oldest.line.timeUs);
  }
}
