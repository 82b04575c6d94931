import {
  DRAIN_MESSAGES_MAX,
  LogDrainBuffer,
  type LogDrainBatch,
  type LogDrainLine,
} from '../../../src/monitoring/logs/drain-buffer.ts';
import type { LogDrainCursor } from '../../../src/monitoring/logs/drain-cursor.ts';
import { Changes } from '../../lib/waiting/changes.ts';

/** A log drain's buffer between the log reader and the sender. Each can wait for the other. */
export class LogDrainQueue {
  readonly #buffer: LogDrainBuffer;
  readonly #changes = new Changes();
  #isReceiverUp = true;

  constructor(cursor: LogDrainCursor) {
    this.#buffer = new LogDrainBuffer(cursor);
  }

  get isEmpty(): boolean {
    return this.#buffer.isEmpty;
  }

  get isFull(): boolean {
    return this.#buffer.size >= DRAIN_MESSAGES_MAX;
  }

  /**
   * Adds a line. If the buffer is full and the receiver is up, waits for space, so that the whole backlog in the peers'
   * rings is delivered. If the receiver is down, drops the oldest line.
   */
  async add(line: LogDrainLine, signal: AbortSignal): Promise<void> {
    const hasRoom = (): boolean => !this.isFull || !this.#isReceiverUp;
    if (!hasRoom()) await this.#until(hasRoom, signal);
    if (signal.aborted) return; // The next carrier will send this line.
    this.#buffer.push(line);
    this.wake();
  }

  lose(count: number): void {
    this.#buffer.lose(count, nowUs());
    this.wake();
  }

  /** Resolves when there is something to send, `isOver` returns true, `signal` aborts, or `withinMs` has passed. */
  filled(signal: AbortSignal, withinMs = Infinity, isOver: () => boolean = () => false): Promise<void> {
    return this.#until(() => !this.isEmpty || isOver(), signal, withinMs);
  }

  take(countMax: number, bytesMax: number): LogDrainBatch {
    return this.#buffer.take(countMax, bytesMax, nowUs());
  }

  settle(batch: LogDrainBatch): void {
    this.#buffer.settle(batch);
  }

  /** Counts a batch as lost, including the losses that it reported. */
  abandon({ lines, dropped }: LogDrainBatch): void {
    this.#buffer.lose(lines.length + dropped, lines[0]?.line.timeUs ?? nowUs());
  }

  /** Like `filled`, but a count of lost lines is not enough. */
  nextLine(signal: AbortSignal): Promise<void> {
    return this.#until(() => this.#buffer.size > 0, signal);
  }

  putBack(batch: LogDrainBatch): void {
    this.#buffer.putBack(batch, nowUs());
    this.wake();
  }

  /** Records whether the last send appeared to reach the receiver. */
  setReceiverUp(isUp: boolean): void {
    this.#isReceiverUp = isUp;
    this.wake();
  }

  /** Makes waiters recheck their conditions. */
  wake(): void {
    this.#changes.announce();
  }

  async #until(isSo: () => boolean, signal: AbortSignal, withinMs = Infinity): Promise<void> {
    // Only an abort rejects, and the callers check their signal.
    await this.#changes.when(isSo, { withinMs, signal }).catch(() => undefined);
  }
}

function nowUs(): number {
  return Date.now() * 1_000;
}
