import type { Logger } from 'pino';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { Changes } from '../waiting/changes.ts';
import { coalesce, every } from '../waiting/timers.ts';
import { ChoreRuns } from './chore-runs.ts';
import type { Chore, ChoreForEach, KeptChore } from './chore-types.ts';

/** Finds work that time has made due, or whose change nobody announced. */
const SWEEP_MS = 60_000;

type Parts = { readonly log: Logger; readonly setbacks: Setbacks; readonly closing: AbortSignal };
type Kept = Pick<ChoreRuns<never>, 'look' | 'lookIfChanged' | 'stop' | 'settled'>;

/** Runs the background work of a host, and the cluster's duties. It owns wake-ups, back-off, deadlines and reports. */
export class Chores {
  readonly #parts: Parts;
  readonly #kept = new Set<Kept>();

  constructor(parts: Parts) {
    this.#parts = parts;
    every(SWEEP_MS, parts.closing, () => this.#kept.forEach((each) => each.look()));
    parts.closing.addEventListener('abort', () => this.#kept.forEach((each) => each.stop()));
  }

  /** Compares each chore's `watch` after a burst of these changes. */
  follow(changes: Pick<Changes, 'listen'>): void {
    changes.listen(coalesce(() => this.#kept.forEach((each) => each.lookIfChanged())));
  }

  /** Dispose of a chore that belongs to a connection or a duty. Unlike `stop`, that also ends its failure. */
  keep({ isDue, keepsPace, run, ...chore }: Chore): KeptChore & AsyncDisposable {
    const work = chore.work ?? { kind: 'task', key: chore.name };
    let wakes = 0;
    const kept = this.keepEach<null>({
      ...chore,
      due: () => (isDue?.() === false ? [] : [null]),
      workOf: () => work,
      inputsOf: () => (keepsPace === true ? [] : [wakes, ...(chore.watch?.() ?? [])]),
      run: (_, signal) => run(signal),
    });
    const wake = (): void => {
      wakes += 1;
      kept.wake();
    };
    const end = (): Promise<void> => kept.stop().then(() => this.#parts.setbacks.succeeded(work));
    return { ...kept, wake, [Symbol.asyncDispose]: end };
  }

  /** Calls nothing of the chore before it returns, so a constructor may use it. */
  keepEach<Subject>(chore: ChoreForEach<Subject>): KeptChore {
    const runs = new ChoreRuns(chore, this.#parts.setbacks, this.#parts.log);
    this.#kept.add(runs);
    if (this.#parts.closing.aborted) runs.stop();
    queueMicrotask(() => runs.look());
    return {
      wake: () => runs.look(),
      stop: async () => {
        runs.stop();
        await runs.settled();
        this.#kept.delete(runs);
      },
    };
  }

  /** Resolves once the runs under way have ended, and those that follow them at once. */
  async settled(): Promise<void> {
    // New chores start first.
    await Promise.resolve();
    for (const each of this.#kept) await each.settled();
  }
}
