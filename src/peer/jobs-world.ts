import type { JobsWorld } from '../dynos/jobs/jobs-state.ts';
import { jobsIn } from '../ledger/jobs/jobs-of.ts';
import { isRehearsal } from '../ledger/settings/standing.ts';
import type { Now } from '../step.ts';
import { isOut } from './membership-part.ts';
import { peerStatusesIn } from './peer-statuses.ts';
import type { PeerState } from './state.ts';

/** The scheduler's input. A rehearsal, or a removed or cloned peer, has no jobs, so it neither votes nor runs them. */
export function jobsWorldOf(state: PeerState, now: Now, runners: JobsWorld['runners']): JobsWorld {
  return {
    self: state.self,
    now,
    jobs: isOut(state) || isRehearsal(state.fold.view) ? [] : jobsIn(state.fold.view),
    peers: peerStatusesIn(state),
    isReady: state.placeFrom === null && !state.stopping,
    runners,
  };
}
