/*
 * A peer writes nothing while it knows that its view is wrong. A write would make undone ops permanent by building on
 * them, or fork from a release that was replaced long ago.
 */

import type { ErrorRecord } from '../../errors.ts';
import { rangesMissing, type Vector } from '../../ledger/author-logs.ts';
import { FEW_OPS } from '../../hosts/sync/heights.ts';
import type { PeerState } from '../state.ts';
import type { Work } from '../work.ts';

/** After this long without progress, the peer works with what it has, as in a network split. */
const STALLED_MS = 15_000;

const OUTDATED = {
  code: 'unavailable',
  resource: 'ledger',
  hint: 'Try again in a moment, or use another host',
} as const;
export const UNDOING: ErrorRecord = {
  ...OUTDATED,
  message: 'This host is undoing the last changes of a removed host',
};
const BEHIND: ErrorRecord = {
  ...OUTDATED,
  message: 'This host is still catching up with the changes that it missed',
};

export function whyOutdated(state: PeerState): ErrorRecord | null {
  if (state.fold.needsRefold) return UNDOING;
  return isBehind(state) ? BEHIND : null;
}

export function isOutdatedError({ code, resource }: ErrorRecord): boolean {
  return code === OUTDATED.code && resource === OUTDATED.resource;
}

export function isBehind({ backlog }: PeerState): boolean {
  return backlog !== null && backlog.until !== null;
}

/** Checks another peer's vector. Only progress extends the wait, because its ops may never arrive. */
export function noteBacklog({ state, now }: Work, goal: Vector): void {
  const missing = countMissing(state, goal);
  if (missing <= FEW_OPS || missing <= (state.backlog?.missing ?? 0)) return;
  state.backlog = {
    goal,
    missing,
    until: state.backlog === null ? now.mono + STALLED_MS : state.backlog.until,
  };
}

/** Compares only heights. A forked log is sent again from its start, although little of it is missing. */
export function countMissing({ logs }: PeerState, goal: Vector): number {
  return rangesMissing(goal, {}).reduce(
    (sum, { author, epoch, to }) => sum + Math.max(0, to - (logs.get(`${author}/${epoch}`)?.height ?? -1)),
    0,
  );
}

export function followBacklog(work: Work): void {
  const { state, now } = work;
  const { backlog } = state;
  if (backlog === null) return;
  const missing = countMissing(state, backlog.goal);
  if (missing === 0) state.backlog = null;
  else if (missing < backlog.missing) state.backlog = { ...backlog, missing, until: now.mono + STALLED_MS };
  else if (now.mono >= (backlog.until ?? Infinity)) state.backlog = { ...backlog, until: null };
  if (state.backlog !== backlog) work.replan = true;
}
