/* The ledger shows a step's change before the server has made it. These functions tell what is still missing. */
import { isScaledToZero } from '../../api/servers/server-status.ts';
import type { WatchedServer } from '../../api/servers/watched-servers.ts';
import { SERVER_TYPE } from '../../lib/databases/servers.ts';
import { primaryState } from '../../data/databases/setup/app-state.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import type { StepSight } from './step-types.ts';

/** A wait is stuck if time alone may not end it, as with a host that is off. */
export type Wait = { readonly note: string; readonly isStuck: boolean };
export type WaitSight = Pick<StepSight, 'view' | 'peers'>;
export type FindWait = (server: WatchedServer, sight: WaitSight) => Wait | null;

/** Until it serves on its newest release, with its follower in sync if it can have one. */
export function waitForRelease(server: WatchedServer, { peers }: WaitSight): Wait | null {
  const { app, status } = server;
  if (isScaledToZero(server)) return null;
  if (!status.accepts_writes) return waitOn(server, status.why_down);
  const dynos = peers.flatMap(({ verdict, facts }) =>
    verdict === 'alive' && facts ? (dynosByApp(facts).get(app.id) ?? []) : [],
  );
  if (
    primaryState(app, peers) !== 'up' ||
    dynos.some(({ type, release }) => type === SERVER_TYPE && release !== app.current)
  )
    return waitOn(server, 'It is restarting');
  const lacksFollower = status.follows && status.obstacle === null && status.survives === 'no';
  return lacksFollower ? waitOn(server, status.reason) : null;
}

/** A single host only records the wish, as a new cluster does. */
export function waitForFollower(server: WatchedServer, sight: WaitSight): Wait | null {
  const { follows, obstacle, why_down } = server.status;
  if (!follows) return null;
  if (why_down !== null) return waitOn(server, why_down);
  return obstacle !== null && sight.peers.length > 1
    ? stuck(`It has no follower, because ${obstacle}`)
    : waitForRelease(server, sight);
}

/** Only the history's store knows when the first copy is complete, so the agent ends this wait. */
export function waitForHistory(server: WatchedServer, { view }: WaitSight): Wait | null {
  const history = view.histories.get(server.app.id);
  if (history?.isOn !== true) return null;
  const problem = server.status.why_down ?? history.problem;
  return problem === null ? { note: 'It stores the first copy', isStuck: false } : stuck(problem);
}

function waitOn(server: WatchedServer, note: string | null): Wait | null {
  if (note === null) return null;
  return isScaledToZero(server) || lacksHost(server) ? stuck(note) : { note, isStuck: false };
}

function lacksHost({ status: { primary, follower } }: WatchedServer): boolean {
  return [primary, follower].some((copy) => copy?.state === 'unreachable' || copy?.fault === 'disk');
}

function stuck(cause: string): Wait {
  return { note: `${cause}. Once you fix that, Kith continues by itself`, isStuck: true };
}
