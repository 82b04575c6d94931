import { failsOver } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { WAIT_MS } from '../../data/live-copies/failover-wait.ts';
import { votersOf } from '../../data/roles/ballot.ts';
import { pledgedMs } from '../mirror-world.ts';
import type { PeerState } from '../state.ts';
import { latestRoles, needsMajority } from './volume-terms.ts';

type Moment = {
  /** The router of the writer's host answers. */
  readonly isOn: boolean;
  readonly now: number;
  readonly uptime: number;
};

/** Other volumes have no lease, or one for which their next dyno waits. */
export function runsOnPledges(state: PeerState, { volume }: OwnedVolume): boolean {
  return failsOver(volume) && !needsMajority(state, { volume: volume.id });
}

/**
 * How long a takeover by command must wait for the dynos of a volume that runs on pledges. A user may vouch that a silent
 * host is off, which spares a patient volume its wait. Infinity if the host is on, and its dynos need no lease.
 */
export function forcedWaitMs(state: PeerState, owned: OwnedVolume, { isOn, now, uptime }: Moment): number {
  const { peer } = owned.volume.place;
  const roles = latestRoles(state, owned.volume);
  // A removed host may be in a thief's hands, so it must not block a recovery for ever.
  const isMember = state.fold.view.members.get(peer)?.state === 'member';
  if (!roles.isInSync) return isOn && isMember && roles.primary.peer === peer ? Infinity : 0;
  if (!isOn && roles.waitMs !== WAIT_MS.fast) return 0;
  if (votersOf(roles).includes(state.self)) return pledgedMs(state, owned, roles, uptime);
  // Other hosts see no renewals, but those have ended by the time that the writer counts as silent.
  const writer = state.membership.members.get(peer);
  const silentMs = writer === undefined || writer.verdict === 'alive' ? 0 : now - writer.verdictAt;
  return Math.max(0, Math.ceil((roles.waitMs ?? 0) - silentMs));
}
