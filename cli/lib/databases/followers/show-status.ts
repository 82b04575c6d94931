import { ENGINE_NAMES } from '../../../../src/api/servers/engines.ts';
import type { CopyStatus, FollowerStatus, ServerStatus } from '../../../../src/api/servers/status-types.ts';
import { formatBytes } from '../../print/bytes.ts';
import type { Screen } from '../../print/screen.ts';
import { planSwitch } from '../../../../src/api/servers/plan-switch.ts';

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

export function warnOfOutages(screen: Screen, app: string, servers: readonly ServerStatus[]): void {
  for (const { engine, why_down: why, app: server } of servers) {
    const affected = server.name === app ? '' : `, which affects ${app}`;
    if (why !== null) screen.warn(`The ${ENGINE_NAMES[engine].title} server is down${affected}. ${why}`);
  }
}

export function showStatus(screen: Screen, status: ServerStatus): void {
  if (screen.isJson) return screen.json(status);
  screen.heading(status.app.name);
  screen.facts(statusFacts(status));
}

export function statusFacts(status: ServerStatus): Readonly<Record<string, string | undefined>> {
  const { primary, follower, witness, reason } = status;
  const failover = {
    automatic: 'automatic',
    manual: `by \`kith ${ENGINE_NAMES[status.engine].topic}:switch\`. ${reason}`,
    no: `not possible. ${reason}`,
  };
  return {
    Status: status.accepts_writes ? 'accepts writes' : `down. ${status.why_down}`,
    Primary: describeCopy(primary, STATES[primary.state]),
    Follower: follower === null ? 'none' : describeFollower(follower),
    Witness: witness === null ? undefined : `${witness.peer.name}${witness.alive ? '' : ' (not reachable)'}`,
    Failover: status.accepts_writes ? failover[status.survives] : undefined,
  };
}

export function describeFollower(follower: FollowerStatus): string {
  const { state, in_sync: isInSync, lag_bytes: lag } = follower;
  const doing = isInSync && state === 'streaming' ? 'in sync' : STATES[state];
  return describeCopy(follower, lag === null || lag === 0 ? doing : `${doing}, ${formatBytes(lag)} behind`);
}

function describeCopy({ peer, problem }: CopyStatus, doing: string): string {
  return `${peer.name} (${doing})${problem === null ? '' : `. ${problem}`}`;
}

/** Says what may be lost if a recovery promotes the follower of this app. */
export function warnOfPromotion(screen: Screen, app: string, servers: readonly ServerStatus[]): void {
  for (const status of servers) {
    const plan = planSwitch(status, null);
    if (status.app.name === app && status.primary.state === 'unreachable' && plan.tag === 'force')
      screen.warn(`${app} goes on with its follower, instead of a backup. ${plan.warning}`);
  }
}
