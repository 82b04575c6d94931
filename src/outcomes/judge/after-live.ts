/* Judges a release that is live: a worker can still send it back, and all else is only told. */
import { dynoResource, runningDynos } from '../../api/dynos/dyno.ts';
import type { Aftermath, Launch } from '../../ledger/outcomes/outcome-types.ts';
import { aftermathOf, standingOf } from '../../ledger/outcomes/standing.ts';
import { planHold } from '../rule.ts';
import { nextAftermath } from './aftermath.ts';
import type { Habits } from './habits.ts';
import { crashFailure } from './hopeless-dynos.ts';
import { crashWarning, hopelessWorker, type LateCrashes } from './late-crashes.ts';
import { frontPageWarning, pagesWarning, type Answers, type AnswerSight } from './step-answers.ts';

export type LiveWatch = {
  /** The last look at which the release was not live. */
  readonly launchingAt: number;
  readonly answers: Answers;
  readonly habits: Habits;
  /** Null until the release is live. */
  readonly late: LateCrashes | null;
  /** This watch has found broken pages, so it also knows when they work again. */
  readonly hasSeenPages: boolean;
};

/** A live release gets a record for its first good answer, for a change of its aftermath, and if a worker sends it back. */
export function recordAfterLive(watch: LiveWatch, sight: AnswerSight, now: number): Launch {
  const { late, answers } = watch;
  const workers = (aftermathOf(sight.release)?.workers ?? []).filter((type) => !late?.proven.has(type));
  const back = lateFailure(watch, workers, sight);
  if (back !== undefined) return back;
  const aftermath = aftermathAt(watch, workers, sight, now);
  return {
    isCanary: sight.release.id !== sight.app.current,
    failure: null,
    ...(answers.hasAnswered && { hasAnswered: true }),
    ...(aftermath && { aftermath }),
  };
}

/** Undefined unless the release is to be held back. Otherwise the crashes only cause a warning. */
function lateFailure(
  { late, habits }: LiveWatch,
  workers: readonly string[],
  sight: AnswerSight,
): Launch | undefined {
  const { view, app, release, peers } = sight;
  const id = late === null ? undefined : hopelessWorker(late, workers, sight)?.dyno;
  const dyno = runningDynos(app, peers).find((each) => each.dyno === id);
  if (dyno === undefined) return undefined;
  const failure = { ...crashFailure(dynoResource(view, app, dyno)), cause: 'crash' };
  const evidence = { failure, crashed: dyno.type, isExcused: false, habits, watchedMs: 0 };
  const hold = planHold(sight, { ...evidence, upMs: () => Infinity });
  if (hold === undefined || hold === 'wait') return undefined;
  const launch = { isCanary: false, failure, isAboutErrors: true, hold } as const;
  return standingOf({ ...release, launches: [...(release.launches ?? []), launch] }) === 'held'
    ? launch
    : undefined;
}

export function aftermathAt(
  { answers, late, hasSeenPages, launchingAt }: LiveWatch,
  workers: readonly string[],
  sight: AnswerSight,
  now: number,
): Aftermath | undefined {
  const warnings = {
    crashes: late === null ? undefined : crashWarning(late, now),
    front_page: frontPageWarning(answers, sight),
    pages: pagesWarning(answers, hasSeenPages),
  };
  return nextAftermath(sight, { warnings, workers, liveMs: now - launchingAt });
}
