import type { DutyKind } from '../../src/ledger/area-types.ts';
import type { Duty } from '../../src/ledger/duty.ts';
import { UNTIL_STUCK, type KeptChore } from '../lib/chores/chore-types.ts';
import type { Chores } from '../lib/chores/chores.ts';

/**
 * Works on a duty until it is complete or `signal` aborts because this peer no longer has it. Another peer may already
 * have started or even completed the work. If the worker rejects, it is retried.
 */
export type DutyWorker = (duty: Duty, signal: AbortSignal) => Promise<void>;
export type DutyWorkers = { readonly [Kind in DutyKind]: DutyWorker };

/** These workers return when they succeed. The others wait for their next turn, so a steady run is their success. */
const RETURNING: ReadonlySet<DutyKind> = new Set([
  'addon',
  'passwords',
  'point',
  'promotion',
  'setup',
  'upgrade-steps',
]);
const STEADY_MS = 30 * 60_000;

/** Runs one worker for each of this peer's duties. A duty only ends when the ledger stops listing it. */
export function keepDuties(chores: Chores, workers: DutyWorkers, due: () => readonly Duty[]): KeptChore {
  return chores.keepEach({
    name: "do the cluster's duties",
    due,
    workOf: (duty) => duty,
    run: (duty, signal) => workers[duty.kind](duty, signal),
    untilNotDue: true,
    cancels: true,
    retry: { firstMs: 1_000, maxMs: 60_000 },
    withinMs: UNTIL_STUCK,
    steadyMs: ({ kind }) => (RETURNING.has(kind) ? Infinity : STEADY_MS),
  });
}
