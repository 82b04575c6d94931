import { dynoResource, runningDynos } from '../../api/dynos/dyno.ts';
import { releaseUuid } from '../../lib/names/uuids.ts';
import { checkFailure, describeCrash } from '../../outcomes/judge/hopeless-dynos.ts';
import { failedDynos } from '../../outcomes/judge/steadiness.ts';
import { STEADY_MS, UPDATE_AGE_MS_MAX } from '../../outcomes/limits.ts';
import type { OpId, ProcessType } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { listens } from '../../ledger/apps/generation.ts';
import { shortBackupId } from '../../ledger/backups/describe-backup.ts';
import { storedBackups, type StoredBackup } from '../../ledger/backups/stored-backups.ts';
import { networkModeOf } from '../../ledger/containers/network-mode.ts';
import { privilegesOf } from '../../ledger/containers/privileges.ts';
import { checksOf } from '../../ledger/health-checks/checks-of.ts';
import { errorsOfTrial, isOnTrial, releaseOfTrial, isUpdateHeld } from '../../ledger/images/image-trial.ts';
import type { ImageTrial } from '../../ledger/images/image-types.ts';
import { RELEASE_TYPE } from '../../ledger/releases/release-status.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import type { View } from '../../ledger/view.ts';
import { usersOf } from '../../ledger/volumes/shares.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { isInTouch } from '../../deploys/images/may-update.ts';
import { startLimitMs } from '../../ledger/health-checks/start-limit.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import { LONG_START_MS } from '../../dynos/life/timeouts.ts';
import { obstacleTo } from '../../api/updates/point-data.ts';
import { outcomeOf } from '../../ledger/outcomes/outcome-of.ts';
import { outsideDatabase, type VarOpener } from './outside-database.ts';
import { mayHaveData, othersOf, savedData, whyNotReturn } from './return-guards.ts';
import type { RestorePoint } from '../../ledger/restore-points/point-types.ts';
import { findPoint } from '../../ledger/restore-points/points.ts';
import { longStarts } from '../dynos/long-starts.ts';
import { isExcused } from '../../ledger/outcomes/fallback.ts';

/** `ageMs` is that of the update's release. */
type Sight = {
  readonly view: View;
  readonly app: App;
  readonly peers: readonly PeerStatus[];
  readonly ageMs: number;
};

const OLD_HAS_RUN = 'Dynos of the old image have kept running';

/**
 * Whether the update may have accepted writes on this host. A dyno with neither a port nor a check is up as soon as it
 * runs, so it must also stay up.
 * @param wallMs by that host's clock
 */
export function hasServed(app: App, host: PeerStatus, wallMs: number): boolean {
  const release = releaseOfTrial(app);
  if (release === null || host.facts === null) return false;
  // A job may finish its work within a second.
  const hasOneOff = runningDynos(app, [host]).some(
    (dyno) => dyno.release === release.id && dyno.index === null && dyno.type !== RELEASE_TYPE,
  );
  const dynos = (dynosByApp(host.facts).get(app.id) ?? []).filter((dyno) => dyno.release === release.id);
  return (
    hasOneOff ||
    dynos.some(({ type, phase, since }) => {
      // After the clock was set back, the age is unknown.
      const hasStayed = wallMs < since || wallMs - since >= STEADY_MS;
      if (phase !== 'up') return phase === 'starting' && hasStayed && worksWithoutRouter(app, type);
      return hasStayed || listens(app, type) || checksOf(app, release.slug, type).checks.length > 0;
    })
  );
}

/** Such a dyno may take clients, or empty a queue, even while its health check fails or its web port is closed. */
function worksWithoutRouter(app: App, type: ProcessType): boolean {
  const container = app.containers.get(type);
  return (
    type !== 'web' ||
    app.group !== null ||
    app.published.values().some((port) => port.type === type) ||
    ['host', 'sidecar'].includes(networkModeOf(container).tag) ||
    privilegesOf(container, 'folder').some(({ readonly }) => !readonly)
  );
}

/** The next state of an update, or null to keep watching. */
export function judgeUpdate(
  view: View,
  app: App,
  peers: readonly PeerStatus[],
  wallMs: number,
  opener: VarOpener,
): ImageTrial | null {
  const [trial, release] = [app.imageTrial, releaseOfTrial(app)];
  if (trial === null || release === null) return null;
  const sight = { view, app, peers, ageMs: wallMs - release.createdAt };
  if (isExcused(release) && sight.ageMs <= UPDATE_AGE_MS_MAX.undo) return null;
  if (isUpdateHeld(app)) return isInTouch(view, app, peers) ? discarded(app, trial, release) : null;
  const errors = errorsOfTrial(app);
  if (errors !== null)
    return judgeErrors(sight, opener, {
      ...trial,
      hasServed: true,
      notes: [`${release.label} answers with errors: ${errors}`],
    });
  if (!isOnTrial(app)) return null;
  if (sight.ageMs > UPDATE_AGE_MS_MAX.undo) return { ...trial, state: 'kept' };
  const running = runningDynos(app, peers);
  const dynos = running
    .filter((dyno) => dyno.release === release.id)
    .map((dyno) => dynoResource(view, app, dyno));
  // A worker that does its work and ends may never run for long enough to count as having served.
  if (dynos.some(({ ended }) => ended) && outcomeOf(app, release)?.state === 'live')
    return { ...trial, state: 'kept' };
  // No boot timeout turns these into crashes.
  const overdue = longStarts(view, app, peers).filter(
    ({ type, since }) =>
      wallMs - since > LONG_START_MS + startLimitMs(checksOf(app, release.slug, type).checks),
  );
  const stuck = dynos.filter(({ id }) => overdue.some(({ dyno }) => dyno === id));
  const failed = [...failedDynos(dynos, releaseUuid(release.id)), ...stuck];
  // Such a dyno has run for a while, even if its host did not record that.
  const mayHaveWorked = failed.some(
    (dyno) =>
      (checkFailure(dyno) !== null || stuck.includes(dyno)) &&
      worksWithoutRouter(app, dyno.type as ProcessType),
  );
  if (mayHaveWorked) return { ...trial, state: 'kept' };
  const haveAllFailed = dynos.every(({ name }) => failed.some((dyno) => dyno.name === name));
  if (failed[0] === undefined || !haveAllFailed || !isInTouch(view, app, peers)) return null;

  const why = stuck.includes(failed[0])
    ? `${failed[0].name} was still starting after hours`
    : describeCrash(failed[0]);
  const notes = [`${release.label} never came up: ${why}`];
  // An image migrates its database before it listens.
  const outside = outsideNote(view, app, trial, opener);
  if (outside !== null) return { ...trial, state: 'kept', notes: [...notes, outside] };
  const oldTypes = running.filter((dyno) => dyno.release !== release.id).map(({ type }) => type);
  const point = findPoint(app, trial.point ?? null);
  return point === undefined
    ? undoWithBackups(sight, { ...trial, notes }, oldTypes)
    : undoWithPoint(sight, { ...trial, notes }, point, oldTypes);
}

/** The old image serves, and may have done so all along, so a restore would lose what it has stored. */
function discarded(app: App, trial: ImageTrial, release: Release): ImageTrial {
  const point = findPoint(app, trial.point ?? null);
  const notes = [`${release.label} failed: ${outcomeOf(app, release)?.reason}`];
  if (point !== undefined || trial.backups.length > 0)
    notes.push('The old image is serving, so no data was restored');
  if (point !== undefined) notes.push(rollbackHint(app, point));
  return { ...trial, state: 'undone', notes };
}

/** The new image has answered, so it may have stored or converted data. Only a person takes that back. */
function judgeErrors(
  { view, app, peers, ageMs }: Sight,
  opener: VarOpener,
  trial: ImageTrial,
): ImageTrial | null {
  if (!isInTouch(view, app, peers)) return null;
  const stay = (why: string): ImageTrial => ({ ...trial, notes: [...trial.notes, why] });
  const outside = outsideNote(view, app, trial, opener);
  if (outside !== null) return stay(outside);
  if (mayHaveData(view, app)) return stay(`It may have changed the data. ${wayBackHint(app, trial)}`);
  if (ageMs > UPDATE_AGE_MS_MAX.undo) return stay('It is more than a day old');
  const former = app.releases.get(trial.from);
  if (former !== undefined && outcomeOf(app, former)?.cause === 'errors')
    return stay(`${former.label} had errors too`);
  return { ...trial, state: 'undone' };
}

/** Null unless the update may have migrated a database that no restore point has. */
function outsideNote(view: View, app: App, trial: ImageTrial, opener: VarOpener): string | null {
  const name = outsideDatabase(view, [app, ...othersOf(view, app)], opener);
  if (name === null) return null;
  return `${name} names a database that Kith cannot bring back. Restore it if the update has changed it. ${wayBackHint(app, trial)}`;
}

function wayBackHint(app: App, { point: id, from, backups }: ImageTrial): string {
  const point = findPoint(app, id ?? null);
  if (point !== undefined) return rollbackHint(app, point);
  const copies = backups.length > 0 ? `. For the data, see \`kith backups -a ${app.name}\`` : '';
  const command = `kith rollback ${app.releases.get(from)?.label ?? from} -a ${app.name}`;
  return `There is no restore point. To roll back only the image: \`${command}\`${copies}`;
}

/** Data that other dynos may have written to stays. */
function undoWithPoint(
  { view, app, peers, ageMs }: Sight,
  trial: ImageTrial,
  point: RestorePoint,
  oldTypes: readonly string[],
): ImageTrial {
  const apps = [app, ...othersOf(view, app)];
  const obstacle = obstacleTo(view, peers, apps, point);
  const why = obstacle ?? (oldTypes.length > 0 ? OLD_HAS_RUN : whyNotReturn(view, peers, app, point, ageMs));
  const own = [...app.volumes.values()].filter((volume) => isOnlyUser(view, app, volume, oldTypes));
  const all = apps.flatMap((each) => savedData(each, point));
  const restores = all.filter(
    (id) => why === null || (obstacle === null && own.some((volume) => volume.id === id)),
  );
  const left =
    restores.length < all.length ? [`${why}, so not all data was restored. ${rollbackHint(app, point)}`] : [];
  return {
    ...trial,
    state: restores.length > 0 ? 'restoring' : 'undone',
    restores,
    notes: [...trial.notes, ...left],
  };
}

function isOnlyUser(view: View, app: App, volume: Volume, oldTypes: readonly string[]): boolean {
  return usersOf(view, app, volume).every((user) => user.app.id === app.id && !oldTypes.includes(user.type));
}

function undoWithBackups({ view, app }: Sight, trial: ImageTrial, oldTypes: readonly string[]): ImageTrial {
  const notes = [...trial.notes];
  const backups = new Map<Volume, OpId>();
  for (const id of trial.backups) {
    const { stored, volume } = backupOf(view, app, id);
    const users = volume === undefined ? [] : usersOf(view, app, volume);
    if (volume !== undefined && users.length === 0) continue;
    if (stored === undefined) notes.push('A backup from before the update no longer exists');
    else if (volume !== undefined && isOnlyUser(view, app, volume, oldTypes)) backups.set(volume, id);
    else
      notes.push(
        `Other dynos may have written to the ${volume === undefined ? stored.schedule.subject.type : `volume "${volume.name}"`}, so it was not restored. ${restoreHint(stored)}`,
      );
  }
  return {
    ...trial,
    state: backups.size > 0 ? 'restoring' : 'undone',
    backups: [...backups.values()],
    notes,
  };
}

/** A backup run's file and volume, as far as they exist. */
export function backupOf(
  view: View,
  app: App,
  id: OpId,
): { readonly stored: StoredBackup | undefined; readonly volume: Volume | undefined } {
  const stored = storedBackups(view).find(({ run }) => run.id === id);
  const subject = stored?.schedule.subject;
  return {
    stored,
    volume: app.volumes.values().find(({ name }) => subject?.type === 'volume' && subject.name === name),
  };
}

export function restoreHint({ run }: StoredBackup): string {
  return `To restore it: \`kith backups:restore ${shortBackupId(run)}\``;
}

export function rollbackHint({ name }: App, { id }: RestorePoint): string {
  return `To roll back with the saved data: \`kith rollback ${id} -a ${name}\``;
}
