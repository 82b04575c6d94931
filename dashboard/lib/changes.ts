import { isJoining } from '../../src/api/hosts/joining.ts';
import type { AppOverview, OverviewResource } from '../../src/api/monitoring/overview.ts';

/** Describes what happened between two looks at the cluster. */
export function changesBetween(
  before: OverviewResource,
  after: OverviewResource,
  now = Date.now(),
): readonly string[] {
  const hosts = after.peers.flatMap((host) => {
    const { id, name, state } = host;
    const old = before.peers.find((peer) => peer.id === id);
    if (isJoining(host, now)) return [];
    if (old === undefined || (isJoining(old, now) && state === 'alive')) return `${name} joined`;
    return old.state === state ? [] : `${name} is ${state === 'alive' ? 'back' : state}`;
  });
  const oldApps = new Map(before.apps.map((app) => [app.id, app]));
  // A host that returns first shows the dynos that it had before it died.
  const alive = [aliveIn(before), aliveIn(after)];
  const apps = after.apps.map((app) => ({
    ...app,
    dynos: app.dynos.filter(({ peer }) => alive.every((ids) => ids.has(peer.id))),
  }));
  return [...hosts, ...apps.flatMap((app) => appChanges(oldApps.get(app.id), app))];
}

function aliveIn({ peers }: OverviewResource): Set<string> {
  return new Set(peers.filter(({ state }) => state === 'alive').map(({ id }) => id));
}

function appChanges(old: AppOverview | undefined, app: AppOverview): readonly string[] {
  if (old === undefined) return [`${app.name} was added`];
  const oldStates = new Map(old.dynos.map(({ id, state }) => [id, state]));
  const dynos = app.dynos
    .filter(({ id, state }) => (state === 'up' || state === 'crashed') && oldStates.get(id) !== state)
    .map(
      ({ name, state, peer }) => `${app.name} ${name} ${state === 'up' ? 'is up' : state} on ${peer.name}`,
    );
  const writers = writersOf(app)
    .filter(({ peer }) => !writersOf(old).some((dyno) => dyno.peer.id === peer.id))
    .map(({ peer }) => `${app.name} accepts writes on ${peer.name}`);
  const isNewImage = app.image_version !== undefined && app.image_version !== old.image_version;
  const releases =
    old.release === app.release
      ? []
      : [`${app.name} released ${isNewImage ? app.image_version : app.release}`];
  return [...releases, ...writers, ...dynos];
}

function writersOf({ dynos }: AppOverview): AppOverview['dynos'] {
  return dynos.filter(({ role, closed }) => role === 'primary' && closed !== true);
}
