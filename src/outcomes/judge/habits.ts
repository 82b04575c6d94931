/* How each process type behaved just before a release. A new dyno is not to blame for doing the same. */
import { liveDynos, type LiveDyno } from '../../lib/reports/live-dynos.ts';
import { isTestDyno } from '../../lib/names/test-dyno.ts';
import { standingOf } from '../../ledger/outcomes/standing.ts';
import type { AnswerSight } from './step-answers.ts';
import { RECOVERED_MS } from '../limits.ts';

/** `ends`: it exits with status 0, and is started again. */
export type Habit = 'stays' | 'ends' | 'crashes';
/** A type is missing if no old dyno was seen. One that waits for its restart is replaced before the first look. */
export type Habits = ReadonlyMap<string, Habit>;

export function withHabits(before: Habits, { app, release, peers }: AnswerSight): Habits {
  const seen = liveDynos(app, peers).flatMap((dyno) => {
    const own = app.releases.get(dyno.release);
    const isOld = own !== undefined && own.number < release.number && standingOf(own) !== 'held';
    const isBlameless = dyno.release === release.fallback || dyno.crashes === 0;
    const habit = isOld && isBlameless && !isTestDyno(dyno) ? habitOf(dyno, release.createdAt) : undefined;
    return habit === undefined ? [] : [[dyno.type, habit] as const];
  });
  return seen.every(([type, habit]) => before.get(type) === habit) ? before : new Map([...before, ...seen]);
}

function habitOf({ hasEnded, crashes, phase, since }: LiveDyno, releasedAt: number): Habit | undefined {
  if (hasEnded) return 'ends';
  if (phase === 'up') return crashes > 1 && releasedAt - since < RECOVERED_MS ? 'crashes' : 'stays';
  if (phase === 'draining' || phase === 'stopping') return crashes > 1 ? undefined : 'stays';
  return crashes > 1 ? 'crashes' : undefined;
}

/** The types whose new dynos end with status 0, unless the old ones kept running. An app's first code has no excuse. */
export function endingTypes(habits: Habits, { app, release, peers }: AnswerSight): readonly string[] {
  if (release.parents.every((id) => app.releases.get(id)?.slug == null)) return [];
  return liveDynos(app, peers).flatMap(({ release: id, type, hasEnded }) =>
    id === release.id && hasEnded && habits.get(type) !== 'stays' ? type : [],
  );
}
