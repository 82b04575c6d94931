import { availableParallelism } from 'node:os';
import type { DynoEvent } from '../../src/dynos/life/types.ts';
import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import {
  createTurns,
  nextLookAt,
  stepTurns,
  type Lane,
  type TurnEvent,
} from '../../src/dynos/starts/turns.ts';
import type { DynoId } from '../../src/ids.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import { isAnyDiskBusy, readEffort } from '../lib/processes/read-effort.ts';

/** With many processes or a slow CPU, looks come less often, so that they take about a twentieth of the agent's time. */
const REST_FACTOR = 20;
const REST_MS_MAX = 4_000;

export type StartTurnsParts = {
  readonly runtime: Pick<Runtime, 'pidOf'>;
  readonly closing: AbortSignal;
  readonly report: (dyno: DynoId, event: DynoEvent) => void;
};

/** Runs `src/dynos/starts/turns.ts`, and measures the starting dynos for it. Has no timer while nothing starts. */
export class StartTurns {
  readonly #parts: StartTurnsParts;
  readonly #launches = new Map<DynoId, () => void>();
  /** Null while the runtime is being asked. */
  readonly #pids = new Map<DynoId, number | null>();
  #turns = createTurns(availableParallelism());
  #timer: NodeJS.Timeout | undefined;
  #timerAt = Infinity;
  #restsUntil = 0;

  constructor(parts: StartTurnsParts) {
    this.#parts = parts;
  }

  /** Resolves when the dyno may launch. */
  async take(dyno: DynoId, slot: WantedSlot, lane: Lane, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const giveUp = (): void => {
      reject(signal.reason);
      this.tell({ tag: 'ended', dyno });
    };
    signal.addEventListener('abort', giveUp);
    this.#launches.set(dyno, resolve);
    try {
      this.tell({ tag: 'ask', dyno, slot, lane });
      await promise;
    } finally {
      signal.removeEventListener('abort', giveUp);
      this.#launches.delete(dyno);
    }
  }

  tell(event: TurnEvent): void {
    const { state, effects } = stepTurns(this.#turns, event, performance.now());
    this.#turns = state;
    if (event.tag === 'started') this.#findPid(event.dyno);
    if (event.tag === 'ended') this.#pids.delete(event.dyno);
    this.#setTimer();
    for (const { dyno, ...effect } of effects) {
      if (effect.tag === 'launch') this.#launches.get(dyno)?.();
      else this.#parts.report(dyno, effect);
    }
  }

  #setTimer(): void {
    const { waiting, launched, lookedAt } = this.#turns;
    // An urgent start must not wait for the rest.
    const isUrgent = waiting.some(({ lane }) => lane !== 'ordinary');
    const at = Math.max(nextLookAt(this.#turns), isUrgent ? lookedAt : this.#restsUntil);
    if (at === this.#timerAt) return;
    clearTimeout(this.#timer);
    this.#timerAt = at;
    if (launched.length > 0)
      this.#timer = setTimeout(() => this.#look(), Math.max(0, at - performance.now()) + 1).unref();
  }

  #look(): void {
    if (this.#parts.closing.aborted) return;
    this.#timerAt = Infinity;
    const leaders = new Map<DynoId, number>();
    for (const { dyno, stage } of this.#turns.launched) {
      const pid = this.#pids.get(dyno);
      if (pid != null) leaders.set(dyno, pid);
      else if (pid === undefined && stage !== 'launching') this.#findPid(dyno);
    }
    const began = performance.now();
    const samples = readEffort(leaders);
    const now = performance.now();
    this.#restsUntil = now + Math.min(REST_MS_MAX, REST_FACTOR * (now - began));
    this.tell({ tag: 'look', samples, isDiskBusy: isAnyDiskBusy() });
  }

  /** A look never waits for Docker. After a failure, the next look asks again. */
  #findPid(dyno: DynoId): void {
    this.#pids.set(dyno, null);
    void this.#parts.runtime
      .pidOf?.(dyno)
      .catch(() => null)
      .then((pid) =>
        pid !== null && this.#pids.has(dyno) ? this.#pids.set(dyno, pid) : this.#pids.delete(dyno),
      );
  }
}
