import type { Logger } from 'pino';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import type { Setbacks, Work } from '../../../src/interfaces/setbacks.ts';
import { isMadeFrom } from '../../../src/peer/work.ts';
import { onGrid } from '../waiting/timers.ts';
import type { ChoreForEach } from './chore-types.ts';

const RETRY: BackOff = { firstMs: 3_000, maxMs: 300_000 };
const WITHIN_MS = 300_000;
/** The doctor does not wait for a retry that is further away. */
const DISTANT_MS = 600_000;
/** Work that keeps making itself due must not keep the agent from all else. */
const RERUNS_MAX = 10;
const RERUN_PAUSE_MS = 100;
/** Node fires a longer timer at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** The work for one subject. Times are in monotonic ms. */
type Slot<Subject> = {
  readonly work: Work;
  subject: Subject;
  inputs: readonly unknown[];
  isDue: boolean;
  /** The inputs have changed since the last run began. */
  isStale: boolean;
  nextAt: number;
  /** A change starts no run before this time. */
  notBefore: number;
  /** Runs in a row that left the work undone. */
  attempts: number;
  /** Runs in a row without a wait between them. */
  reruns: number;
  heldUntil: number;
  /** The message of the failure that stands. */
  failure: string | null;
  run: AbortController | null;
};

/** Decides when each subject of one chore runs, and reports how it went. */
export class ChoreRuns<Subject> {
  readonly #chore: ChoreForEach<Subject>;
  readonly #setbacks: Setbacks;
  readonly #log: Logger;
  readonly #slots = new Map<string, Slot<Subject>>();
  readonly #running = new Set<Promise<void>>();
  #watched: readonly unknown[] = [];
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;
  #isBlind = false;

  constructor(chore: ChoreForEach<Subject>, setbacks: Setbacks, log: Logger) {
    this.#chore = chore;
    this.#setbacks = setbacks;
    this.#log = log;
  }

  lookIfChanged(): void {
    const { watch } = this.#chore;
    try {
      if (watch === undefined || isMadeFrom(watch(), this.#watched)) return;
    } catch {
      // The look meets the same error, and reports it.
    }
    this.look();
  }

  /** Asks what is due, and starts the runs whose time has come. */
  look(): void {
    if (this.#isStopped) return;
    const planning: Work = { kind: 'task', key: `plan to ${this.#chore.name}` };
    try {
      this.#plan();
      if (this.#isBlind) this.#setbacks.succeeded(planning);
      this.#isBlind = false;
      this.#startRuns();
    } catch (err) {
      if (!this.#isBlind) this.#log.error({ chore: this.#chore.name, err }, 'cannot tell what work is due');
      this.#isBlind = true;
      this.#setbacks.failed(planning, err);
      this.#lookIn(RETRY.firstMs);
    }
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    for (const { run } of this.#slots.values()) run?.abort();
  }

  async settled(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }

  #lookIn(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.look(), Math.min(Math.ceil(ms), TIMER_MS_MAX)).unref();
  }

  #plan(): void {
    const { watch, due, workOf, inputsOf, cancels } = this.#chore;
    this.#watched = watch?.() ?? [];
    const gone = new Map(this.#slots);
    for (const subject of due()) {
      const named = workOf(subject);
      const work: Work = typeof named === 'string' ? { kind: 'task', key: named } : named;
      const id = `${work.kind} ${work.key}`;
      const slot = this.#slots.get(id) ?? this.#newSlot(work, subject);
      const inputs = inputsOf?.(subject) ?? [];
      slot.isStale ||= !slot.isDue || !isMadeFrom(inputs, slot.inputs);
      this.#slots.set(id, Object.assign(slot, { subject, inputs, isDue: true }));
      gone.delete(id);
    }
    for (const [id, slot] of gone) {
      slot.isDue = false;
      if (slot.run !== null) continue;
      this.#slots.delete(id);
      this.#setbacks.succeeded(slot.work);
    }
    // An abort calls listeners, which may look again.
    for (const slot of gone.values()) if (cancels === true && !slot.isDue) slot.run?.abort();
  }

  #newSlot(work: Work, subject: Subject): Slot<Subject> {
    const nextAt = performance.now() + msOf(this.#chore.firstMs ?? 0, subject);
    const untried = { inputs: [], isDue: true, isStale: false, attempts: 0, reruns: 0, run: null };
    const failure = this.#setbacks.resumed?.(work) ?? null;
    return { work, subject, nextAt, notBefore: nextAt, heldUntil: 0, failure, ...untried };
  }

  #startRuns(): void {
    clearTimeout(this.#timer);
    const waiting = [...this.#slots.values()].filter((slot) => slot.run === null && startOf(slot) < Infinity);
    for (const slot of waiting.toSorted((a, b) => startOf(a) - startOf(b))) {
      if (this.#isStopped || this.#running.size >= (this.#chore.atOnce ?? Infinity)) return;
      const waitMs = startOf(slot) - performance.now();
      // Timers count whole ms, and may fire up to one early.
      if (waitMs > 1) return this.#lookIn(waitMs);
      slot.run = new AbortController();
      const running: Promise<void> = this.#run(slot, slot.run).finally(() => {
        slot.run = null;
        this.#running.delete(running);
        slot.reruns += 1;
        slot.heldUntil = slot.reruns < RERUNS_MAX ? 0 : performance.now() + RERUN_PAUSE_MS;
        this.look();
        if (slot.run === null) slot.reruns = 0;
      });
      this.#running.add(running);
    }
  }

  async #run(slot: Slot<Subject>, stop: AbortController): Promise<void> {
    // The work may wake its own chore, so the look that started it must end first.
    await Promise.resolve();
    const { run, withinMs = WITHIN_MS, steadyMs = Infinity, everyMs = Infinity, untilNotDue } = this.#chore;
    let late: PlatformError | undefined;
    slot.isStale = false;
    try {
      stop.signal.throwIfAborted();
      using timers = new DisposableStack();
      after(timers, withinMs, () => {
        late = new PlatformError('unavailable', `It did not finish within ${withinMs / 1_000} seconds`);
        stop.abort(late);
        // No second run starts beside one that ignores its signal, so no second failure would confirm the first.
        after(timers, RETRY.maxMs, () => this.#report(slot, late, true));
      });
      after(timers, slot.failure === null ? Infinity : msOf(steadyMs, slot.subject), () => {
        slot.attempts = 0;
        this.#clear(slot);
      });
      await run(slot.subject, stop.signal);
      if (late === undefined) stop.signal.throwIfAborted();
      this.#clear(slot);
      if (untilNotDue === true) this.#backOff(slot);
      else this.#rest(slot, msOf(everyMs, slot.subject));
      slot.notBefore = performance.now();
    } catch (err) {
      if (stop.signal.aborted && late === undefined) return this.#rest(slot, 0);
      this.#report(slot, late ?? err, this.#backOff(slot) > DISTANT_MS);
    }
  }

  #rest(slot: Slot<Subject>, ms: number): void {
    slot.attempts = 0;
    slot.nextAt = performance.now() + (ms < 1_000 ? ms : onGrid(ms));
  }

  /** @returns the wait before the next attempt */
  #backOff(slot: Slot<Subject>): number {
    const { everyMs } = this.#chore;
    const maxMs = Math.min(RETRY.maxMs, typeof everyMs === 'number' ? Math.max(1_000, everyMs) : Infinity);
    const { retry = { ...RETRY, maxMs } } = this.#chore;
    slot.attempts += 1;
    const waitMs = backOffMs(retry, slot.attempts, Math.random());
    slot.nextAt = performance.now() + waitMs;
    slot.notBefore = performance.now() + Math.min(waitMs, retry.firstMs);
    return waitMs;
  }

  #report(slot: Slot<Subject>, err: unknown, isFinal: boolean): void {
    if (this.#isStopped) return;
    const { kind, key } = slot.work;
    // The doctor refers to the log for unexpected errors, so each new cause must be there.
    if (slot.failure === null || gistOf(slot.failure) !== gistOf(messageOf(err)))
      this.#log.warn({ kind, work: key, err }, 'work failed');
    slot.failure = messageOf(err);
    this.#setbacks.failed(slot.work, err, isFinal);
  }

  #clear(slot: Slot<Subject>): void {
    if (slot.failure !== null) this.#log.info({ work: slot.work.key }, 'work succeeds again');
    slot.failure = null;
    this.#setbacks.succeeded(slot.work);
  }
}

/** Leaves out ids and times, such as those in the names of drafts, which differ at each attempt. */
function gistOf(message: string): string {
  return message.replaceAll(/[\da-f:.-]{8,}/g, '');
}

function startOf({ isStale, notBefore, nextAt, heldUntil }: Slot<unknown>): number {
  return Math.max(heldUntil, isStale ? notBefore : nextAt);
}

function msOf<Subject>(ms: number | ((subject: Subject) => number), subject: Subject): number {
  return typeof ms === 'number' ? ms : ms(subject);
}

function after(timers: DisposableStack, ms: number, act: () => void): void {
  if (ms <= TIMER_MS_MAX) timers.adopt(setTimeout(act, ms).unref(), clearTimeout);
}
