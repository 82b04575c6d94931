/*
 * A dyno works through all that it was sent, even for visitors who have left, so a short spike can keep it down for
 * minutes. A router can drop those requests, so they should wait there. But HTTP does not say whether a request is
 * queued in the dyno, or is a long poll or just slow. Four rules tell them apart:
 *
 * 1. The backlog is only what was sent after the newest answered request. One that was overtaken holds up nobody.
 * 2. A limit starts only once answers come in order, and later and later with the backlog that they found.
 * 3. The limit doubles for every other round. If the answers are no slower then, it keeps doubling.
 * 4. The limit also doubles while answers pause, because the dyno may be waiting for a request that we hold.
 *
 * Times are in monotonic ms. The state changes in place, because every request passes through it.
 */
import { valueOf } from './http1/http-syntax.ts';
import type { RequestHead } from './http1/request-head.ts';

/** A request's place in the order of sending, and the backlog that it found. */
export type Ticket = { readonly number: number; readonly ahead: number };

/** A run of answers that slow down. `ms` and `ahead` belong to its latest step. */
type Climb = {
  readonly first: { readonly number: number; readonly ms: number; readonly at: number };
  ms: number;
  ahead: number;
  steps: number;
  answers: number;
  pauseMsMax: number;
};

type Limit = {
  size: number;
  /** The limit shrinks only while answers take longer than this. */
  readonly workMs: number;
  readonly msPerAnswer: number;
  /** Answers have paused after this long. */
  readonly pauseMs: number;
  /** The mean response time at `size`, while the round tries twice as many. */
  plainMs: number | null;
  round: { readonly after: number; answers: number; sumMs: number };
};

const SIZE_MIN = 8;
/** An answer this quick has stood in no queue that matters. */
const QUICK_MS = 100;
/** A dyno may always have this much work, so that it never waits for the router. */
const WORK_MS = 500;
const CLIMB = { steps: 3, answers: 6, factor: 1.25 } as const;
/** With twice the backlog, a full dyno takes twice as long, or less if other routers use it too. */
const SLOWDOWN = { none: 1.3, full: 1.8 } as const;
const SHRINK_FACTOR = 0.8;
const PAUSE = { msMin: 250, msMax: 5_000, countMax: 6 } as const;
const SMALL_BODY_BYTES_MAX = 64 * 1024;

/** Whether only the dyno decides how long the answer takes. Other requests neither count nor wait. */
export function joinsBacklog({ upgrade, body, headers }: RequestHead): boolean {
  if (upgrade !== null || body === 'chunked' || body > SMALL_BODY_BYTES_MAX) return false;
  return valueOf(headers, 'accept')?.includes('text/event-stream') !== true;
}

/** Decides how many requests one router sends to one dyno at once. */
export class Backlog {
  #sent = 0;
  #newestAnswered = 0;
  #answeredAt = 0;
  /** Requests in the backlog whose answers we will not see. The dyno still spends time on them. */
  #abandoned = 0;
  #climb: Climb | null = null;
  #limit: Limit | null = null;

  hasRoom(now: number): boolean {
    const limit = this.#limit;
    if (limit === null) return true;
    const quietMs = now - this.#answeredAt - this.#abandoned * limit.msPerAnswer;
    const pauses = Math.max(0, Math.floor(quietMs / limit.pauseMs));
    if (pauses < PAUSE.countMax)
      return this.#length < limit.size * (limit.plainMs === null ? 1 : 2) * 2 ** pauses;
    this.#limit = null;
    return true;
  }

  send(): Ticket {
    const ahead = this.#length;
    return { number: (this.#sent += 1), ahead };
  }

  isOvertaken({ number }: Ticket): boolean {
    return number < this.#newestAnswered;
  }

  abandon(ticket: Ticket): void {
    if (!this.isOvertaken(ticket)) this.#abandoned += 1;
  }

  /** Call when the head of a response arrives, `ms` after its request left. */
  answer(ticket: Ticket, ms: number, now: number, areOthersWaiting: boolean): void {
    if (!this.isOvertaken(ticket)) {
      this.#abandoned = Math.max(0, this.#abandoned - (ticket.number - this.#newestAnswered - 1));
      this.#newestAnswered = ticket.number;
    }
    if (this.#limit === null) this.#watch(ticket, ms, now);
    else if (!areOthersWaiting && this.#length < this.#limit.size / 2) this.#limit = null;
    else this.#adjust(this.#limit, ticket, ms);
    // Old long polls that end do not show that the backlog moves.
    if (!this.isOvertaken(ticket)) this.#answeredAt = now;
  }

  get #length(): number {
    return this.#sent - this.#newestAnswered;
  }

  #watch({ number, ahead }: Ticket, ms: number, now: number): void {
    const climb = this.#climb;
    if (climb === null || ms < QUICK_MS || endsClimb(climb, ahead, ms)) {
      this.#climb =
        ms < QUICK_MS
          ? null
          : { first: { number, ms, at: now }, ms, ahead, steps: 0, answers: 0, pauseMsMax: 0 };
      return;
    }
    if (number < climb.first.number) return;
    climb.answers += 1;
    climb.pauseMsMax = Math.max(climb.pauseMsMax, now - this.#answeredAt);
    if (ms < climb.ms * CLIMB.factor || ahead <= climb.ahead * CLIMB.factor) return;
    climb.steps += 1;
    climb.ms = ms;
    climb.ahead = ahead;
    const isInOrder =
      climb.answers >= CLIMB.answers && 2 * climb.answers >= this.#newestAnswered - climb.first.number;
    if (climb.steps < CLIMB.steps || !isInOrder || ms < WORK_MS || this.#length < 2 * SIZE_MIN) return;
    const msPerAnswer = (now - climb.first.at) / climb.answers;
    const workMs = Math.max(WORK_MS, 2 * climb.first.ms);
    this.#climb = null;
    this.#limit = {
      size: Math.max(SIZE_MIN, workMs / msPerAnswer),
      workMs,
      msPerAnswer,
      pauseMs: Math.min(Math.max(PAUSE.msMin, 2 * climb.pauseMsMax), PAUSE.msMax),
      plainMs: null,
      round: { after: this.#sent, answers: 0, sumMs: 0 },
    };
  }

  #adjust(limit: Limit, { number }: Ticket, ms: number): void {
    const { round, plainMs } = limit;
    if (number <= round.after) return;
    round.answers += 1;
    round.sumMs += ms;
    if (round.answers < Math.max(SIZE_MIN, limit.size / 2)) return;
    const meanMs = round.sumMs / round.answers;
    if (plainMs === null) limit.plainMs = meanMs;
    else if (meanMs < Math.max(WORK_MS, plainMs * SLOWDOWN.none)) {
      limit.size *= 2;
      limit.plainMs = meanMs;
    } else {
      if (plainMs > limit.workMs && meanMs > plainMs * SLOWDOWN.full)
        limit.size = Math.max(SIZE_MIN, limit.size * SHRINK_FACTOR);
      limit.plainMs = null;
    }
    // The requests that fill a raised limit do not find the whole backlog yet.
    limit.round = { after: this.#sent + (limit.plainMs === null ? 0 : limit.size), answers: 0, sumMs: 0 };
  }
}

/** Whether the queue has emptied, or a much longer backlog has cost no time. */
function endsClimb(climb: Climb, ahead: number, ms: number): boolean {
  if (ahead === 0 || ms < climb.ms / 2) return true;
  return ahead > 2 * climb.ahead + SIZE_MIN && ms < climb.ms * CLIMB.factor;
}
