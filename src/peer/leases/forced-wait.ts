import { failsOver } from '../../ledger/volumes/holders.ts';
import { isPledged } from '../../ledger/volumes/roles.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { WAIT_MS } from '../../data/live-copies/failover-wait.ts';
import { votersOf } from '../../data/roles/ballot.ts';
import { pledgedMs } from '../mirror-world.ts';
import type { PeerState } from '../state.ts';
import { latestRoles } from './volume-terms.ts';
import type { StopOutcome } from '../../interfaces/old-hosts.ts';

type Moment = {
  /** What came of the order to stop the writer's dynos. */
  readonly stop: StopOutcome;
  readonly now: number;
  readonly uptime: number;
};

/**
 * How long a takeover by command must wait for the old dynos of a volume. A user may vouch that a silent
 * host is off, which spares a patient volume its wait. Infinity if dynos without a lease still run.
 */
export function forcedWaitMs(state: PeerState, owned: OwnedVolume, { stop, now, uptime }: Moment): number {
  if (stop === 'stopped') return 0;
  const isOn = stop === 'running';
  const { peer } = owned.volume.place;
  const roles = latestRoles(state, owned.volume);
  // A removed host may be in a thief's hands, so it must not block a recovery for ever.
  const isMember = state.fold.view.members.get(peer)?.state === 'member';
  if (!failsOver(owned.volume)) return isOn && isMember ? Infinity : 0;
  if (!isPledged(roles)) return isOn && isMember && roles.primary.peer === peer ? Infinity : 0;
  if (!isOn && roles.waitMs !== WAIT_MS.fast) return 0;
  if (votersOf(roles).includes(state.self)) return pledgedMs(state, owned, roles, uptime);
  // Other hosts see no renewals, but those have ended by the time that the writer counts as silent.
  const writer = state.membership.members.get(peer);
  const silentMs = writer === undefined || writer.verdict === 'alive' ? 0 : now - writer.verdictAt;
  return Math.max(0, Math.ceil((roles.waitMs ?? 0) - silentMs));
}
