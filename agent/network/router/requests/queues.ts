import type { DynoId } from '../../../../src/ids.ts';
import type { Ticket } from '../../../../src/network/routing/backlog.ts';
import { DynoQueue } from '../../../../src/network/routing/dyno-queue.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import { eventTime } from '../io/event-time.ts';

export interface Waiter {
  /** The dyno has left the table, or cannot be reached. */
  readonly isStranded: boolean;
  onTurn(): void;
}

export type Queue = DynoQueue<Waiter>;

/** How often to look for pauses and lost dynos while requests wait. */
const LOOK_MS = 50;

/** Keeps a `DynoQueue` for each dyno that this router's clients use, and calls the requests whose turn has come. */
export class Queues {
  readonly #queues = new Map<DynoId, Queue>();
  readonly #occupied = new Set<Queue>();
  #timer: NodeJS.Timeout | null = null;
  #isScheduled = false;

  of(dyno: DynoId): Queue {
    let queue = this.#queues.get(dyno);
    if (queue === undefined) this.#queues.set(dyno, (queue = new DynoQueue()));
    return queue;
  }

  wait(queue: Queue, waiter: Waiter): void {
    queue.add(waiter);
    this.#occupied.add(queue);
    this.#timer ??= setInterval(() => this.#advance(), LOOK_MS);
  }

  answer(queue: Queue, ticket: Ticket, sentAt: number): void {
    const now = eventTime();
    queue.answer(ticket, now - sentAt, now);
    if (queue.waiting.length > 0) this.#advanceSoon();
  }

  follow({ apps }: RouteTable): void {
    if (this.#queues.size === 0) return;
    const dynos = new Set(Object.values(apps).flatMap(({ up }) => up.map(({ dyno }) => dyno)));
    for (const dyno of this.#queues.keys()) if (!dynos.has(dyno)) this.#queues.delete(dyno);
    if (this.#occupied.size > 0) this.#advanceSoon();
  }

  /** By then, the response at hand has probably freed its connection. */
  #advanceSoon(): void {
    if (!this.#isScheduled) setImmediate(() => this.#advance());
    this.#isScheduled = true;
  }

  #advance(): void {
    this.#isScheduled = false;
    const now = eventTime();
    for (const queue of this.#occupied) {
      for (let first = queue.waiting[0]; first?.isStranded === true; first = queue.waiting[0]) {
        queue.remove(first);
        first.onTurn();
      }
      for (let next = queue.next(now); next !== null; next = queue.next(now)) next.onTurn();
      if (queue.waiting.length === 0) this.#occupied.delete(queue);
    }
    if (this.#occupied.size > 0 || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }
}
