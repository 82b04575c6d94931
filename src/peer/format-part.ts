/*
 * Raises the cluster's format a day after all members announce this agent's. Until then an admin can go back. Every peer
 * counts the day on its monotonic clock, so a restart can only delay the op. Several peers may write it.
 */
import { isFinal } from '../ledger/upgrades/plan-upgrade.ts';
import { write } from './commands-part.ts';
import { memberIdsIn } from './peer-statuses.ts';
import type { PeerState } from './state.ts';
import type { Work } from './work.ts';

export const FORMAT_WAIT_MS = 24 * 3_600_000;
const RETRY_MS = 60_000;

/** Needs no timer, since anti-entropy wakes the peer every few seconds. */
export function raiseFormatIfDue(work: Work): void {
  const { state, now } = work;
  const { format } = state.own;
  if (state.fold.view.format >= format || !isReadyFor(state, format)) {
    state.formatAt = null;
    return;
  }
  state.formatAt ??= now.mono + FORMAT_WAIT_MS;
  if (now.mono < state.formatAt) return;
  state.formatAt = now.mono + RETRY_MS;
  write(work, { type: 'cluster.format', format }, { user: 'kith', request: null });
}

/** A member that is off counts with its last format. One that was never heard may be of any. */
function isReadyFor(state: PeerState, format: number): boolean {
  const { cluster, upgrade } = state.fold.view;
  const isGoingBack = (peer: PeerState['self']): boolean =>
    upgrade?.mayDowngrade === true && !isFinal(upgrade.reports.get(peer)?.stage);
  return (
    cluster !== null &&
    memberIdsIn(state).every(
      (peer) => (peer === state.self || (state.formats[peer] ?? 0) >= format) && !isGoingBack(peer),
    )
  );
}
