import { Backlog, type Ticket } from './backlog.ts';
import { ResponseTime } from './response-time.ts';

/** The oldest request gets only every other turn, so it may wait for twice the app's timeout. */
export const QUEUE_TIMEOUTS = 2;

/**
 * The requests that wait in this router for one dyno. They count as in flight, so the limit per dyno bounds them.
 * The oldest and the newest take turns: nobody starves, and in a spike half of the answers reach visitors who have just come.
 */
export class DynoQueue<Waiter> {
  readonly responseTime = new ResponseTime();
  readonly #backlog = new Backlog();
  readonly #waiting: Waiter[] = [];
  #isOldestNext = true;

  get waiting(): readonly Waiter[] {
    return this.#waiting;
  }

  /** Whether a new request may be sent without waiting. */
  isOpen(now: number): boolean {
    return this.#waiting.length === 0 && this.#backlog.hasRoom(now);
  }

  add(waiter: Waiter): void {
    this.#waiting.push(waiter);
  }

  remove(waiter: Waiter): void {
    const at = this.#waiting.indexOf(waiter);
    if (at !== -1) this.#waiting.splice(at, 1);
  }

  /** Removes and returns a request that may be sent now. */
  next(now: number): Waiter | null {
    if (this.#waiting.length === 0 || !this.#backlog.hasRoom(now)) return null;
    const waiter = this.#isOldestNext ? this.#waiting.shift() : this.#waiting.pop();
    this.#isOldestNext = !this.#isOldestNext;
    return waiter ?? null;
  }

  /** Give the ticket to `answer` or `abandon`, once. */
  send(): Ticket {
    return this.#backlog.send();
  }

  answer(ticket: Ticket, ms: number, now: number): void {
    if (!this.#backlog.isOvertaken(ticket)) this.responseTime.note(ms, now);
    this.#backlog.answer(ticket, ms, now, this.#waiting.length > 0);
  }

  abandon(ticket: Ticket, ms: number, now: number): void {
    if (!this.#backlog.isOvertaken(ticket)) this.responseTime.noteUnanswered(ms, now);
    this.#backlog.abandon(ticket);
  }
}
