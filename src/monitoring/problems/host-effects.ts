/*
 * A silent host takes apps, databases and copies with it. The host's message names them, and their own alarms stay
 * quiet. An alarm is covered only if it depends on that host, so a laptop that is away for a week hides nothing else.
 */
import { ENGINES, replicates } from '../../lib/databases/engines.ts';
import { liveApps } from '../../api/app.ts';
import { mayReturnUnaided, planSwitch } from '../../api/servers/plan-switch.ts';
import { isAlive } from '../../api/survival/live-copy.ts';
import { parseSlotKey, type PeerId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isSingleton } from '../../ledger/apps/placement-rules.ts';
import type { View } from '../../ledger/view.ts';
import { failsOver, mirrorOf, writerOf } from '../../ledger/volumes/holders.ts';
import { mountedBy } from '../../ledger/volumes/shares.ts';
import { ownedVolumes } from '../../api/data/volume.ts';
import { processHealth } from '../metrics/process-health.ts';
import { seesMajority } from '../notifications/senders.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import type { HostEffect } from './alarm-rules.ts';
import { promotionId } from './checks/databases.ts';
import type { OwnSight } from './sight.ts';
import { forecastOf, type WaitingVolume } from './takeover-forecast.ts';

/** The alarms that a silent host explains, whether or not they are raised yet. */
export function effectsOf(sight: OwnSight, host: PeerId): readonly HostEffect[] {
  return [
    ...onServers(sight, host),
    ...liveApps(sight.view).flatMap((app) => [
      ...onProcesses(sight, host, app),
      ...onCopies(sight, host, app),
    ]),
  ];
}

/** The volumes of a silent host that could go on elsewhere, including those that were just arriving there. */
export function waitingVolumes({ view, statuses }: OwnSight, host: PeerId): readonly WaitingVolume[] {
  return ownedVolumes(view).flatMap((owned) => {
    const forecast = writerOf(owned.volume) === host ? forecastOf(view, statuses, owned) : null;
    return forecast === null ? [] : { app: owned.app.name, forecast };
  });
}

/** Whether the timeline has an outage of any host between two wall-clock times. */
export function hadOutage({ timeline }: View, from: number, to: number): boolean {
  return timeline.outage.some(({ report }) => report !== undefined && report.from <= to && from <= report.to);
}

function* onProcesses(sight: OwnSight, host: PeerId, app: App): Generator<HostEffect> {
  const { view, statuses, unplaced, servers } = sight;
  const lastFacts = statuses.find(({ peer }) => peer === host)?.facts;
  const ranThere = (lastFacts && dynosByApp(lastFacts).get(app.id)) ?? [];
  const isServer = servers.some((each) => each.app.id === app.id);
  for (const { type, wanted, dynos } of processHealth(app, statuses)) {
    if (wanted === 0) continue;
    const volumes = mountedBy(view, app, type).flatMap(({ owner, volume }) =>
      owner && volume ? { app: owner, volume } : [],
    );
    const stranded = volumes.filter(({ volume }) => writerOf(volume) === host);
    const needsOthers =
      isSingleton(app, type) ||
      volumes.some(({ volume }) => failsOver(volume) && volume.mirror?.roles?.isInSync === true);
    const isStopped =
      stranded.length > 0 ||
      (needsOthers && !seesMajority(statuses)) ||
      (dynos.length === 0 && ranThere.some((dyno) => dyno.type === type));
    const lacksHost = unplaced.some(({ slot, peers }) => {
      const key = parseSlotKey(slot);
      return key.app === app.id && key.type === type && peers.includes(host);
    });
    if (!isStopped && !lacksHost) continue;
    const shouldEnd = stranded.some((owned) => forecastOf(view, statuses, owned)?.tag === 'time');
    const apps = isServer ? [] : [app.name];
    if (isStopped || dynos.length === 0) yield* outageOf(app, type, { apps, shouldEnd });
    else yield { event: 'app.degraded', about: `${app.id}/${type}`, apps };
  }
}

function* outageOf({ id }: App, type: string, more: Partial<HostEffect>): Generator<HostEffect> {
  yield { event: 'app.down', about: `${id}/${type}`, ...more };
  yield { event: 'app.degraded', about: `${id}/${type}` };
  if (type === 'web') for (const event of ['app.errors', 'app.slow'] as const) yield { event, about: id };
}

function* onCopies({ view, statuses }: OwnSight, host: PeerId, app: App): Generator<HostEffect> {
  const lacksThirdHost = statuses.filter(({ verdict }) => verdict === 'alive').length < 3;
  for (const volume of app.volumes.values()) {
    const holder = mirrorOf(volume)?.peer;
    // A copy on a running host can fail for its own reasons, such as a full disk.
    const isFailing = holder !== undefined && isAlive(statuses, holder) && hasProblem(statuses, volume.id);
    if (volume.mirror?.isOn === true && (holder === host || (lacksThirdHost && !isFailing)))
      yield { event: 'volume.unprotected', about: volume.id };
  }
  if (view.histories.get(app.id)?.stores.some(({ keeper }) => keeper === host) === true)
    yield { event: 'backup.failed', about: `history-${app.id}` };
}

function hasProblem(statuses: OwnSight['statuses'], volume: string): boolean {
  return statuses.some(
    ({ verdict, facts }) => verdict === 'alive' && facts?.mirrors?.[volume]?.problem !== undefined,
  );
}

function* onServers({ view, statuses, servers }: OwnSight, host: PeerId): Generator<HostEffect> {
  const lastDynos = statuses.find(({ peer }) => peer === host)?.facts?.dynos ?? [];
  for (const { app, engine, volume, status, users } of servers) {
    const [{ roles }, { title }] = [volume, ENGINES[engine]];
    const apps = users.map(({ name }) => name);
    const [isPrimary, isFollower] = [status.primary.peer.id === host, status.follower?.peer.id === host];
    const wasPrimary = lastDynos.some((dyno) => dyno.app === app.id && dyno.replica?.role === 'primary');
    const loss = engine === 'redis' ? ', and may lack 4 seconds of writes' : '';
    if (wasPrimary && !isPrimary && roles?.cause === 'failover') {
      const note = `${title} failed over to "${status.primary.peer.name}"${loss}`;
      yield { event: 'database.failover', about: promotionId(roles), apps, note };
    }
    if (isFollower) yield { event: 'database.unprotected', about: app.id };
    // Out of sync, the primary needs no other host, so its outage has another cause.
    const lacksVotes = isFollower && roles?.isInSync === true && !seesMajority(statuses);
    if (status.accepts_writes || !(isPrimary || lacksVotes)) continue;
    const shouldEnd = replicates(engine)
      ? isPrimary && roles?.isInSync === true && mayReturnUnaided(status)
      : forecastOf(view, statuses, { app, volume })?.tag === 'time';
    const hasCopy = isPrimary && !shouldEnd && planSwitch(status, null).tag === 'force';
    const note =
      shouldEnd && roles !== undefined
        ? `${title} is about to fail over${loss}`
        : `${title} accepts no writes`;
    yield { event: 'database.down', about: app.id, apps, note, shouldEnd, hasCopy };
    if (shouldEnd && roles !== undefined)
      yield { event: 'database.failover', about: promotionId({ ...roles, epoch: roles.epoch + 1 }) };
    yield { event: 'backup.failed', about: `history-${app.id}` };
    for (const each of liveApps(view).filter(({ id, name }) => id === app.id || apps.includes(name)))
      for (const type of each.formation.keys()) yield* outageOf(each, type, {});
  }
}
