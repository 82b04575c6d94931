import { lastTick, nextTick } from '../schedule/schedule.ts';
import type { Schedule, TickRange } from '../schedule/schedule-types.ts';
import type { JobRun } from './run-types.ts';

/** A tick further ahead than this comes from a wrong clock, and must not hold up the ticks before it. */
export const AHEAD_MS_MAX = 60_000;
const KEPT = 20;
/** For manual runs, and for failures that are older than the other entries. */
const KEPT_EXTRA = 5;

export const BLANK_RUN = {
  revision: 0,
  isManual: false,
  peer: null,
  dyno: null,
  startedAt: null,
  endedAt: null,
  status: null,
  reason: null,
} as const;

/** A gap is an entry for ticks that got no dyno. Its id is equal on all peers that notice it. */
export function gapOf(
  about: Pick<JobRun, 'state' | 'reason' | 'endedAt'>,
  { first, last }: TickRange,
): JobRun {
  const { state, reason, endedAt } = about;
  return { ...BLANK_RUN, id: `${state}-${first}`, state, tick: first, lastTick: last, reason, endedAt };
}

/** Merges entries from any peers, latest first. A tick that ran anywhere is no longer missed or skipped. */
export function mergeRuns(schedule: Schedule, entries: readonly JobRun[]): readonly JobRun[] {
  const withDyno = entries.filter(({ peer }) => peer !== null).sort(byAuthority);
  const runs = [...new Map(withDyno.map((run) => [run.id, run])).values()];
  for (const state of ['skipped', 'missed']) {
    const gaps = joinGaps(
      schedule,
      entries.filter((run) => run.state === state),
    );
    const taken = runs.filter(({ isManual }) => !isManual);
    runs.push(...taken.reduce((left, run) => left.flatMap((gap) => without(schedule, gap, run)), gaps));
  }
  return runs.sort((a, b) => b.lastTick - a.lastTick || (a.id < b.id ? -1 : 1));
}

/** Bounds a merged history. Runs from a clock that was ahead stay, so that their ticks do not run again. */
export function pruneRuns(
  runs: readonly JobRun[],
  time: number,
  isLive: (run: JobRun) => boolean,
): readonly JobRun[] {
  const isAhead = (run: JobRun): boolean => run.lastTick > time + AHEAD_MS_MAX;
  const kept = new Set([
    ...runs.filter((run) => !isAhead(run) && !run.isManual).slice(0, KEPT),
    ...runs.filter((run) => !isAhead(run) && run.isManual).slice(0, KEPT_EXTRA),
    ...runs.filter((run) => !isAhead(run) && run.state === 'failed').slice(0, KEPT_EXTRA),
    ...runs.filter((run) => isAhead(run) && run.peer !== null).slice(0, KEPT),
  ]);
  return runs.filter((run) => kept.has(run) || (run.state === 'running' && isLive(run)));
}

/** The latest tick that the history accounts for, or 0. */
export function handledUntil(runs: readonly JobRun[], time: number): number {
  return runs.find((run) => !run.isManual && run.lastTick <= time + AHEAD_MS_MAX)?.lastTick ?? 0;
}

/** Moves runs from a clock that was ahead to the end, where they do not hide today's results. */
export function presentFirst(runs: readonly JobRun[], time: number): readonly JobRun[] {
  const isAhead = (run: JobRun): boolean => run.lastTick > time + AHEAD_MS_MAX;
  return [...runs.filter((run) => !isAhead(run)), ...runs.filter(isAhead)];
}

/** The entry that shows whether the job works. */
export function latestResult(runs: readonly JobRun[]): JobRun | undefined {
  return runs.find(({ state }) => state !== 'running' && state !== 'skipped');
}

/** Puts the best report of a run last. A result beats any guess by a peer that lost contact. */
function byAuthority(a: JobRun, b: JobRun): number {
  const hasResult = ({ state }: JobRun): number => Number(state === 'succeeded' || state === 'failed');
  return hasResult(a) - hasResult(b) || a.revision - b.revision || byReport(a, b);
}

function byReport(a: JobRun, b: JobRun): number {
  return (a.endedAt ?? 0) - (b.endedAt ?? 0) || ((a.reason ?? '') < (b.reason ?? '') ? -1 : 1);
}

function joinGaps(schedule: Schedule, gaps: readonly JobRun[]): readonly JobRun[] {
  const joined: JobRun[] = [];
  for (const gap of gaps.toSorted((a, b) => a.tick - b.tick)) {
    const before = joined.at(-1);
    if (before === undefined || (nextTick(schedule, before.lastTick) ?? 0) < gap.tick) joined.push(gap);
    else {
      const range = { first: before.tick, last: Math.max(before.lastTick, gap.lastTick) };
      joined[joined.length - 1] = gapOf(byReport(before, gap) > 0 ? before : gap, range);
    }
  }
  return joined;
}

function without(schedule: Schedule, gap: JobRun, run: JobRun): readonly JobRun[] {
  if (run.lastTick < gap.tick || run.tick > gap.lastTick) return [gap];
  const before = { first: gap.tick, last: lastTick(schedule, run.tick - 1) ?? 0 };
  const after = { first: nextTick(schedule, run.lastTick) ?? Infinity, last: gap.lastTick };
  return [before, after].filter(({ first, last }) => first <= last).map((range) => gapOf(gap, range));
}
