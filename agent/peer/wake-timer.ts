import type { PeerEvent } from '../../src/peer/events.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { dueTimers, nextWake } from '../../src/peer/step-peer.ts';

/** A timer this late means that the event loop stalled, so this peer's failure detection is unreliable. */
const LAG_MS = 1_000;
/** A step may ask for another at once. A deadline that is still due after this many wakes in a row is a bug. */
const REPEATS_MAX = 5;
/** An overdue deadline hides the later ones of its part, so that part is polled. */
const OVERDUE_POLL_MS = 250;
const DELAY_MS_MAX = 60_000;

type Parts = {
  readonly mono: () => number;
  /** Sets a timer, and returns the function that cancels it. */
  readonly after: (ms: number, run: () => void) => () => void;
  readonly dispatch: (event: PeerEvent) => void;
  /** Called once each time that timers begin to stay overdue. */
  readonly onOverdue: (timers: readonly string[]) => void;
};

/**
 * Wakes the peer's state machine, in the agent and in the simulator. A deadline that a step leaves in the past never
 * counts as a stall, delays no other part, and does not keep the processor busy.
 */
export class WakeTimer {
  readonly #parts: Parts;
  #cancel: (() => void) | null = null;
  #wakeAt = Infinity;
  /** The wakes since the last step that left nothing due. */
  #repeats = 0;
  #isOverdue = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Call after each step. `steppedAt` is the time that the step was given, in mono ms. */
  follow(state: PeerState, steppedAt: number): void {
    const deadline = nextWake(state);
    if (deadline > steppedAt) this.#repeats = 0;
    const wasOverdue = this.#isOverdue;
    this.#isOverdue = this.#repeats >= REPEATS_MAX;
    if (!this.#isOverdue) return this.#set(Math.max(deadline, steppedAt));
    if (!wasOverdue) this.#parts.onOverdue(dueTimers(state, steppedAt));
    this.#set(Math.min(nextWake(state, steppedAt), steppedAt + OVERDUE_POLL_MS));
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  #set(wakeAt: number): void {
    if (wakeAt === this.#wakeAt && this.#cancel !== null) return;
    this.stop();
    this.#wakeAt = wakeAt;
    // Timers use whole milliseconds. Round up so that the timer does not repeatedly fire just too early.
    const delayMs = Math.min(Math.max(1, Math.ceil(wakeAt - this.#parts.mono())), DELAY_MS_MAX);
    this.#cancel = this.#parts.after(delayMs, () => this.#wake());
  }

  #wake(): void {
    this.#cancel = null;
    this.#repeats += 1;
    const lateMs = this.#parts.mono() - this.#wakeAt;
    if (lateMs > LAG_MS) this.#parts.dispatch({ tag: 'lag', ms: lateMs });
    this.#parts.dispatch({ tag: 'wake' });
  }
}
