import { serverKind } from '../../lib/databases/engines.ts';
import { extraServerOf, isExtraServer } from '../../data/databases/redis/extra-servers.ts';
import { mayNeed, type Surroundings } from '../../dynos/health/reprieve.ts';
import type { Watch } from '../../dynos/health/watch.ts';
import type { DynoLife } from '../../dynos/life/types.ts';
import type { DynoFact } from '../../facts.ts';
import type { AppId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { quantityOf } from '../../ledger/apps/placement-rules.ts';
import { servicePorts } from '../../ledger/groups/service-ports.ts';
import { outcomeOf } from '../../ledger/outcomes/outcome-of.ts';
import { standingOf } from '../../ledger/outcomes/standing.ts';
import type { View } from '../../ledger/view.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';
import { isKithServer, isOpen, knownEngine } from '../../lib/databases/servers.ts';
import { isTestDyno } from '../../lib/names/test-dyno.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import { dynoFacts } from '../facts/dyno-facts.ts';
import { liveDynos } from '../../lib/reports/live-dynos.ts';
import { peerStatusesIn } from '../peer-statuses.ts';
import type { PeerState } from '../state.ts';
import { othersOf } from '../updates/return-guards.ts';

/** SQL Server, MySQL, PostgreSQL, Redis and MongoDB. */
const DATABASE_PORTS = [1433, 3306, 5432, 6379, 27_017];

const kithServers = valuesWhere((app: App) => !app.destroyed && isKithServer(app));

/** What may excuse the errors of a running dyno's check. */
export function surroundingsOf(state: PeerState, life: DynoLife, watch: Watch): Surroundings {
  const { slot } = life;
  const app = state.fold.view.apps.get(slot.app);
  // Only a restart brings back a VPN's tunnel.
  if (app === undefined || slot.network?.tag === 'lender')
    return { hasOthers: false, doesOtherPass: false, database: 'none' };
  const others = othersUp(state, life);
  return {
    hasOthers: (others.length > 0 || quantityOf(app, slot.type) > 1) && !isOnTrial(app, life),
    doesOtherPass: others.some(({ isPassing }) => isPassing),
    database: databaseOf(state, slot.app, watch),
  };
}

/** The type's other dynos that are up on hosts that answer. */
export function othersUp(
  state: PeerState,
  { slot }: DynoLife,
): readonly { readonly index: number; readonly isPassing: boolean }[] {
  return peerStatusesIn(state).flatMap(({ peer, verdict, facts }) => {
    if (verdict !== 'alive' || facts === null) return [];
    // This host's published facts may be a moment old.
    const { checkProblems } = peer === state.self ? dynoFacts(state.dynos) : facts;
    return (dynosByApp(facts).get(slot.app) ?? [])
      .filter(({ type, index, phase }) => type === slot.type && index !== slot.index && phase === 'up')
      .filter((fact) => !isTestDyno(fact))
      .map(({ dyno, index }) => ({ index, isPassing: checkProblems?.[dyno] === undefined }));
  });
}

/** New code and a new stack fail on all dynos at once. Their crashes are what sends the app back. */
function isOnTrial(app: App, { slot, trial }: DynoLife): boolean {
  if (trial !== undefined || isTestDyno(slot)) return true;
  const release = app.releases.get(slot.release);
  if (release === undefined || !['unproven', 'held'].includes(standingOf(release))) return false;
  const state = outcomeOf(app, release)?.state;
  return state === 'pending' || state === 'failed';
}

export function databaseOf(state: PeerState, id: AppId, watch: Watch): Surroundings['database'] {
  const servers = serversOf(state.fold.view, id).filter((server) => mayNeed(watch, server.id));
  if (servers.length === 0) return 'none';
  return servers.some((server) => isDown(state, server)) ? 'down' : 'up';
}

export function downServers(state: PeerState, id: AppId): readonly AppId[] {
  return serversOf(state.fold.view, id).flatMap((server) => (isDown(state, server) ? server.id : []));
}

function isDown(state: PeerState, server: App): boolean {
  return !liveDynos(server, peerStatusesIn(state)).some(takesClients);
}

function takesClients(dyno: DynoFact): boolean {
  const fault = (dyno.replica ?? dyno.trouble)?.fault;
  return isOpen(dyno) && (fault === undefined || fault === 'damaged');
}

/** The servers of the app's add-ons, and the databases of its project. */
function serversOf(view: View, appId: AppId): readonly App[] {
  const app = view.apps.get(appId);
  if (app === undefined) return [];
  const ofAddons = [...app.attachments.values()].flatMap(({ addon, plan }) => {
    const kind = serverKind(plan.split(':')[0] ?? null);
    if (kind === null) return [];
    const extra = extraServerOf(view, addon);
    if (extra !== null) return [extra];
    // A provider's address is sealed. Without a follower, only its name shows a server's engine.
    const shared = kithServers(view.apps).filter(
      (server) =>
        !isExtraServer(view, server.id) &&
        (knownEngine(server) ?? (kind.replicates ? kind.engine : null)) === kind.engine,
    );
    const named = shared.filter(({ name }) => name.includes(kind.engine));
    return named.length > 0 ? named : shared;
  });
  return [...ofAddons, ...(isDatabase(app) ? [] : othersOf(view, app).filter(isDatabase))];
}

function isDatabase(app: App): boolean {
  return (app.group?.services ?? []).some(({ type }) =>
    servicePorts(app, type).some(({ port }) => DATABASE_PORTS.includes(port)),
  );
}
