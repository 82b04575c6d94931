import { planSwitch } from './plan-switch.ts';
import type { CopyStatus, FollowerStatus, ServerStatus } from './status-types.ts';
import { formatSize } from '../../lib/text/format-size.ts';
import { describeLiveCopy } from '../survival/describe-live-copy.ts';
import { formatDuration } from '../../lib/text/duration.ts';

const STATES: Readonly<Record<CopyStatus['state'], string>> = {
  unknown: 'not ready',
  empty: 'no complete data yet',
  idle: 'waiting',
  following: 'not connected',
  streaming: 'catching up',
  leading: 'up',
  stopped: 'not running',
  unreachable: 'not reachable',
};
const LOSES = 'and loses the last seconds of writes';

/** @param promotion how the user makes the follower take over */
export function describeServer(
  status: ServerStatus,
  promotion: string,
): Readonly<Record<string, string | undefined>> {
  const { primary, follower, former, witness, reason, live_copy: copy } = status;
  const wait = formatDuration((copy?.failover_wait_seconds ?? 0) * 1_000);
  const failover = {
    automatic: copy ? `automatic after ${wait}, ${LOSES}` : 'automatic',
    manual: `${copy ? `by \`kith volumes:recover data -a ${status.app.name}\`, ${LOSES}` : promotion}. ${reason}`,
    no: status.only_host === true ? 'not possible with one host' : `not possible. ${reason}`,
  };
  return {
    Status: status.accepts_writes ? 'accepts writes' : `down. ${status.why_down}`,
    Home: status.home?.name,
    Primary: describeCopy(primary, STATES[primary.state]),
    ...(copy === undefined
      ? { Follower: follower === null ? 'none' : describeFollower(follower) }
      : { 'Live copy': copy === null ? 'none' : describeLiveCopy(copy) }),
    'Former follower': former && `${former.peer.name} (kept until the new one is complete)`,
    Witness: witness === null ? undefined : `${witness.peer.name}${witness.alive ? '' : ' (not reachable)'}`,
    Failover: status.accepts_writes ? failover[status.survives] : undefined,
  };
}

/** `in_sync` is only the record. A follower that has restarted or lost writes must first prove that it has caught up. */
export function isInSyncNow({ in_sync, state, doubt }: FollowerStatus): boolean {
  return in_sync && state === 'streaming' && doubt === undefined;
}

export function describeFollower(follower: FollowerStatus): string {
  const { state, lag_bytes: lag } = follower;
  const doing = isInSyncNow(follower) ? 'in sync' : STATES[state];
  return describeCopy(follower, lag === null || lag === 0 ? doing : `${doing}, ${formatSize(lag)} behind`);
}

function describeCopy({ peer, problem }: CopyStatus, doing: string): string {
  return `${peer.name} (${doing})${problem === null ? '' : `. ${problem}`}`;
}

/** What may be lost if a recovery promotes the follower of this app. */
export function promotionWarnings(app: string, servers: readonly ServerStatus[]): readonly string[] {
  return servers.flatMap((status) => {
    const plan = planSwitch(status, null);
    return status.app.name === app && status.primary.state === 'unreachable' && plan.tag === 'force'
      ? `${app} goes on with its follower, instead of a backup. ${plan.warning}`
      : [];
  });
}
