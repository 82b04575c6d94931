import type { Logger } from 'pino';
import { z } from 'zod';
import { CHORE_KINDS, type Setbacks, type Work } from '../../../src/interfaces/setbacks.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import type { View } from '../../../src/ledger/view.ts';
import { readSecretFile } from '../../lib/files/secret-file.ts';
import { roomProblems, workProblem } from '../../../src/monitoring/problems/checks/failing-work.ts';
import {
  isForgotten,
  isReported,
  savedFailure,
  withFailure,
  type FailureStreak,
} from '../../../src/monitoring/problems/failure-streak.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { StateFile } from '../../lib/files/state-file.ts';

/** A peer may report 100 problems in all. */
const PROBLEMS_MAX = 30;
const KEPT_MAX = 1_000;

/** The other kinds are checked afresh at a start, or would not report a success. */
const savedKind = z.enum([
  'addon',
  'collect',
  'drain',
  'image',
  'page',
  'provision',
  'prune',
  'stack',
  'task',
  'volume',
]);
const saved = z.array(
  z.object({ kind: savedKind, key: z.string(), cause: z.string(), lacksBytes: z.number().optional() }),
);

/** This host's failing work. Lasting failures are saved, so that a restart does not announce their end. */
export class HostSetbacks implements Setbacks {
  readonly #file: StateFile;
  readonly #now: () => number;
  readonly #all = new Map<string, FailureStreak>();

  constructor(path: string, log: Logger, now: () => number = () => performance.now()) {
    // A full disk has its own alarm.
    this.#file = new StateFile(path, (err) => log.info({ err }, 'cannot save the failing work'));
    this.#now = now;
    try {
      for (const each of saved.parse(JSON.parse(readSecretFile(path) ?? '[]')))
        this.#all.set(idOf(each), { ...savedFailure(each, each.cause, now()), lacksBytes: each.lacksBytes });
    } catch (err) {
      log.info({ err }, 'cannot read the failing work');
    }
  }

  failed(work: Work, cause: unknown, isFinal: boolean = false): void {
    const before = this.#all.get(idOf(work));
    const after = withFailure(before, work, cause, isFinal, this.#now());
    this.#all.set(idOf(work), after);
    const [oldest] = this.#all.values();
    if (oldest !== undefined && this.#all.size > KEPT_MAX) this.succeeded(oldest);
    if (after.isLasting !== (before?.isLasting ?? false)) this.#save();
  }

  succeeded(work: Work): void {
    const before = this.#all.get(idOf(work));
    this.#all.delete(idOf(work));
    if (before?.isLasting === true) this.#save();
  }

  resumed(work: Work): string | null {
    const before = this.#all.get(idOf(work));
    if (before?.kind !== 'task' || before.forgetAt === Infinity) return null;
    this.#all.set(idOf(work), {
      ...savedFailure(work, before.cause, this.#now(), true),
      lacksBytes: before.lacksBytes,
    });
    return before.cause;
  }

  /** @param duties those that this peer has now */
  problems(view: View, host: string, duties: readonly Duty[]): readonly Problem[] {
    for (const each of this.#all.values()) if (isForgotten(each, this.#now())) this.succeeded(each);
    const shown = [...this.#all.values()]
      .filter((each) => isReported(each, this.#now()))
      .filter(({ kind, key }) => isChore(kind) || duties.some((duty) => duty.key === key));
    const failing = shown.filter(({ lacksBytes }) => lacksBytes === undefined);
    return [
      ...roomProblems(host, shown),
      ...failing.flatMap((each) => workProblem(view, host, each, each.cause) ?? []),
    ].slice(0, PROBLEMS_MAX);
  }

  saved(): Promise<void> {
    return this.#file.saved();
  }

  #save(): void {
    const lasting = [...this.#all.values()].filter(
      ({ isLasting, kind }) => isLasting && savedKind.safeParse(kind).success,
    );
    this.#file.save(JSON.stringify(saved.parse(lasting)));
  }
}

function isChore(kind: Work['kind']): boolean {
  return CHORE_KINDS.some((each) => each === kind);
}

function idOf({ kind, key }: Work): string {
  return `${kind} ${key}`;
}
