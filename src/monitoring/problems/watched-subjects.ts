import { ENGINES } from '../../lib/databases/engines.ts';
import { liveApps } from '../../api/app.ts';
import { peerRef } from '../../api/peer-names.ts';
import { isScaledToZero } from '../../api/servers/server-status.ts';
import { hostCount, isAlive } from '../../api/survival/live-copy.ts';
import type { AppId } from '../../ids.ts';
import { latestResult } from '../../dynos/jobs/history.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { activeBackupSchedules, backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import { stackStanding } from '../../ledger/cluster/stack-image.ts';
import type { Incident } from '../../ledger/events/event-types.ts';
import { incidentsIn } from '../../ledger/events/incidents-in.ts';
import type { View } from '../../ledger/view.ts';
import { pointsOf, runningJob, unfinishedIn } from '../../ledger/restore-points/points.ts';
import { keepsHistory } from '../../ledger/wal-history/history-duties.ts';
import { jobsOf } from '../../ledger/jobs/jobs-of.ts';
import { newestOutcome } from '../../ledger/outcomes/outcome-of.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { FLOOR_MIB } from '../../lib/limits/disk-need.ts';
import { processHealth } from '../metrics/process-health.ts';
import { wantsWeb } from '../metrics/serving.ts';
import { scheduleText } from './checks/volumes.ts';
import type { OwnSight } from './sight.ts';
import { jobName } from '../../lib/text/job-name.ts';
import { diskLevels } from '../../lib/limits/disk-filling.ts';
import { diskTitle } from './kinds/disk-uses.ts';

/** Something whose alarm ends with its own message, such as a host. It is `gone` once it is no longer listed here. */
export type WatchedSubject = {
  readonly subject: string;
  /** Null if the lack of a problem does not show that all is well. */
  readonly recovery: string | null;
  /** The subject's name, if it is a host. */
  readonly host?: string;
};

/** The subjects of the lasting alarms among `vitalProblems`. Whether one is in trouble is for the checks to say. */
export function* watchedSubjects(sight: OwnSight): Generator<WatchedSubject> {
  const { view, statuses, servers } = sight;
  for (const { peer, verdict, facts } of statuses) {
    const { name } = peerRef(view, peer);
    const isLive = verdict === 'alive';
    // A disk that hovers around the limit stays reported.
    const hasRoom = (facts?.disk?.freeMiB ?? 0) >= 2 * FLOOR_MIB;
    yield { ...watched(`host/${peer}`, isLive, `Host "${name}" is back`), host: name };
    yield watched(`disk/${peer}`, isLive && hasRoom, `The disk of "${name}" has room again`);
    const levels = facts === null ? [] : diskLevels(view, facts);
    for (const disk of ['data', 'volumes'] as const) {
      // Volumes that have no separate disk share that of the data directory.
      const level = disk === 'data' ? levels[0] : levels.at(-1);
      yield watched(
        `space/${peer}/${disk}`,
        isLive && level?.hasRoom === true,
        `${diskTitle(name, disk)} is no longer filling up`,
      );
    }
    yield watched(
      `messages/${peer}`,
      isLive && facts !== null,
      `Host "${name}" sends all its messages again`,
    );
  }
  for (const schedule of activeBackupSchedules(view)) {
    const hasRun = backupRunsOf(view, schedule.id).length > 0;
    yield watched(`backup/${schedule.id}`, hasRun, `${scheduleText(view, schedule)} works again`);
  }
  for (const { app, engine, volume, status } of servers.filter((each) => !isScaledToZero(each))) {
    const name = `The ${ENGINES[engine].title} server`;
    yield watched(`database/${app.id}`, !app.maintenance, `${name} is back`);
    // Only a server that once had a follower can lose it.
    if (status.follows && volume.roles !== undefined)
      yield watched(`follower/${app.id}`, status.accepts_writes, `${name} has a follower in sync again`);
  }
  for (const app of liveApps(view)) yield* subjectsOfApp(sight, app);
}

function* subjectsOfApp(
  { view, statuses, runsOf, errorRates }: OwnSight,
  app: App,
): Generator<WatchedSubject> {
  const { id, name } = app;
  if (keepsHistory(view, id))
    yield watched(`backup/history-${id}`, true, `The rollback history of "${name}" works again`);
  for (const job of jobsOf(app)) {
    const hasRun = latestResult(runsOf(job.id)) !== undefined;
    yield watched(`job/${id}/${job.id}`, hasRun, `Job ${jobName(job)} of "${name}" works again`);
  }
  for (const { type, wanted, idle } of processHealth(app, statuses))
    if (wanted + idle > 0)
      yield watched(`app/${id}/${type}`, !app.maintenance && idle === 0, `App "${name}" is back (${type})`);
  const { release, outcome } = newestOutcome(app) ?? {};
  if (outcome?.state === 'pending' || outcome?.state === 'live' || outcome?.state === 'failed')
    yield watched(
      `release/${id}`,
      outcome.state === 'live',
      `Release ${release?.label} of "${name}" is live`,
    );
  if (release?.fallback !== undefined)
    yield watched(
      `suspect/${id}`,
      outcome?.state !== 'pending',
      `The warning about the release of "${name}" has ended`,
    );
  if (app.footings !== undefined)
    yield watched(
      `held-stack/${id}`,
      stackStanding(view, app) === 'current',
      `The new stack is no longer held back for "${name}"`,
    );
  if (app.restorePoints !== undefined)
    yield watched(
      `unfinished-update/${id}`,
      runningJob(app) === null && unfinishedIn(pointsOf(app)) === null,
      `"${name}" no longer has an unfinished update`,
    );
  for (const volume of app.volumes.values()) {
    if (volume.mirror?.isOn !== true || hostCount(view) === 1) continue;
    const title = `The live copy of "${volume.name}" of "${name}" works again`;
    yield watched(`mirror/${volume.id}`, isAlive(statuses, writerOf(volume)), title);
  }
  if (wantsWeb(app))
    yield watched(
      errorSubject(id),
      errorRates.get(id)?.tag === 'sound',
      `App "${name}" answers normally again`,
    );
}

export function errorSubject(app: AppId): string {
  return `errors/${app}`;
}

export function openErrorIncident({ timeline }: View, app: AppId): Incident | undefined {
  const last = incidentsIn(timeline).get(errorSubject(app))?.at(-1);
  return last?.to === null ? last : undefined;
}

function watched(subject: string, isKnown: boolean, recovery: string): WatchedSubject {
  return { subject, recovery: isKnown ? recovery : null };
}
