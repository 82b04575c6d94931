import { REST_MS } from '../../../src/data/live-copies/plan-feeds.ts';

/** What a round has done so far. */
export type Attempts = {
  readonly passes: number;
  /** Work of the last pass, which predicts that of the next. */
  readonly passMs: number;
  readonly freezes: number;
  /** The longest freeze that did not suffice. */
  readonly failedMs: number;
  readonly elapsedMs: number;
};
export type NextStep =
  | { readonly tag: 'pass'; readonly afterMs: number }
  | { readonly tag: 'freeze'; readonly budgetMs: number };

const QUICK_MS = 50;
const FIRST_BUDGET_MS = 120;
/** Leaves time for freezing and thawing within one second. */
const BUDGET_MS_MAX = 750;
const QUICK_PASSES = 3;
const SHORT_FREEZES = 3;
const REST_MS_MAX = 30_000;
/** The app runs at least this many times as long as it pauses. */
const RUN_PER_PAUSE = 15;

/**
 * Repeats passes until one is quick, and then freezes briefly. A large file that never rests needs a long freeze. The
 * round first waits a multiple of that time for a quiet moment, such as the end of an upload.
 */
export function planStep({ passes, passMs, freezes, failedMs, elapsedMs }: Attempts): NextStep {
  if (passMs > QUICK_MS && passes < QUICK_PASSES) return { tag: 'pass', afterMs: 0 };
  const budgetMs = Math.max(FIRST_BUDGET_MS, 2 * passMs, 2 * failedMs);
  if (passMs < BUDGET_MS_MAX && freezes < SHORT_FREEZES)
    return { tag: 'freeze', budgetMs: Math.min(budgetMs, BUDGET_MS_MAX) };
  if (elapsedMs >= budgetMs * RUN_PER_PAUSE) return { tag: 'freeze', budgetMs };
  if (passMs <= QUICK_MS && elapsedMs >= freezes * FIRST_BUDGET_MS * RUN_PER_PAUSE)
    return { tag: 'freeze', budgetMs: FIRST_BUDGET_MS };
  // A quiet moment shows only in a pass that directly follows another.
  return { tag: 'pass', afterMs: passes % 2 === 0 ? 0 : Math.min(Math.max(2 * passMs, 500), REST_MS_MAX) };
}

export function restAfter(workMs: number, pauseMs: number): number {
  return Math.round(Math.min(Math.max(REST_MS, 2 * workMs, RUN_PER_PAUSE * pauseMs), REST_MS_MAX));
}
