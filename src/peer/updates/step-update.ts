/*
 * An automatic update goes back if it never comes up, or answers with errors and has no data. Each state is an
 * `image.trial` op, so any peer can continue.
 *
 * 1. `watching`: `agent/deploys/images/save-first.ts` records the current release and its restore point, before the new release.
 * 2. `kept`: the host of a dyno saw it serve, or cannot rule that out (`agent/deploys/updates/record-served.ts`). Now only
 *    errors can undo the update. With notes, which say why it stays although it has failed, this state is final.
 * 3. `restoring`: the update never came up (`src/peer/updates/judge-update.ts`). Placement stops the app. A job then saves the
 *    present data and brings back the point's, as in a person's rollback.
 * 4. `undone`: written together with the rollback. It causes the notification, and `tagStatus` holds the image back.
 *
 * An update that is held back (`src/ledger/outcomes/fallback.ts`) goes straight to `undone`, and keeps its data.
 * So steps 2 and 3 decide only where that rule does not go back, as for an app with a volume.
 *
 * Invariant: once the new image has served, only a person takes its data back.
 */
import { runningDynos } from '../../api/dynos/dyno.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { CommandOf } from '../../ledger/command.ts';
import { isRestoring, releaseOfTrial } from '../../ledger/images/image-trial.ts';
import type { ImageTrial } from '../../ledger/images/image-types.ts';
import { findPoint, POINT_ID_CHARS, runningJob } from '../../ledger/restore-points/points.ts';
import type { View } from '../../ledger/view.ts';
import { uuidOf } from '../../lib/names/uuid-of.ts';
import { judgeUpdate, rollbackHint } from './judge-update.ts';
import type { VarOpener } from './outside-database.ts';
import { isInTouch } from '../../deploys/images/may-update.ts';
import { serversOf } from '../../api/updates/point-data.ts';
import { reachesServers } from './job-fence.ts';
import { othersOf } from './return-guards.ts';

export type UpdateCommand = CommandOf<'image.trial' | 'point.start' | 'point.settle'>;

/** The next command for the app's automatic update, or null to wait. */
export function stepUpdate(
  view: View,
  app: App,
  peers: readonly PeerStatus[],
  wallMs: number,
  opener: VarOpener,
): UpdateCommand | null {
  if (app.imageTrial === null || runningJob(app) !== null) return null;
  // The other side of a split may have the database, and decide otherwise.
  const reachesData = (): boolean =>
    reachesServers(view, peers, serversOf(view, [app, ...othersOf(view, app)], opener));
  if (isRestoring(app))
    return app.imageTrial.point !== undefined && isStopped(view, app, peers) && reachesData()
      ? stepReturn(view, app, app.imageTrial, wallMs, opener)
      : null;
  const trial = judgeUpdate(view, app, peers, wallMs, opener);
  return trial !== null && reachesData() ? { type: 'image.trial', app: app.id, trial } : null;
}

/** Two peers that both have the duty create one rollback. */
export function requestOf(command: UpdateCommand): string | null {
  return command.type === 'image.trial' && command.trial.state === 'undone'
    ? uuidOf('undo image update', command.trial.request)
    : null;
}

/** A host that has stopped its dynos knows of the restore, and has sent any news that the image has served. */
export function isStopped(view: View, app: App, peers: readonly PeerStatus[]): boolean {
  return isInTouch(view, app, peers) && runningDynos(app, peers).every(({ index }) => index === null);
}

function stepReturn(
  view: View,
  app: App,
  trial: ImageTrial,
  at: number,
  opener: VarOpener,
): UpdateCommand | null {
  const end = (state: 'kept' | 'undone', note: string): UpdateCommand => ({
    type: 'image.trial',
    app: app.id,
    trial: { ...trial, state, notes: [...trial.notes, note] },
  });
  const id = uuidOf('return from image update', trial.request).slice(0, POINT_ID_CHARS);
  const [job, point] = [app.restorePoints?.job, findPoint(app, trial.point ?? null)];
  if (point === undefined) return end('kept', 'Its restore point no longer exists');
  const apps = point.apps.flatMap((each) => view.apps.get(each) ?? []).filter(({ destroyed }) => !destroyed);
  const ids = apps.map((each) => each.id);
  if (apps.some((each) => runningJob(each) !== null)) return null;
  if (job?.id !== id) {
    if (releaseOfTrial(app) === null) return end('kept', 'The app has a newer release');
    const head = { id, at, apps: ids, to: point.id, revision: point.revision, user: 'kith' };
    const work = { holds: true, staysStopped: false, caches: job?.caches ?? [], only: trial.restores ?? [] };
    return {
      type: 'point.start',
      job: { ...head, ...work, servers: serversOf(view, apps, opener), reason: 'return' },
    };
  }
  if (job.stage !== 'succeeded') {
    // An agent before format 24 may have begun to restore the data of an image that has served.
    const state = job.stage === 'abandoned' && trial.hasServed !== true ? 'undone' : 'kept';
    return end(state, `The data was not restored: ${job.error}. ${rollbackHint(app, point)}`);
  }
  if (point.outcome !== 'failed') return { type: 'point.settle', apps: ids, id: point.id, outcome: 'failed' };
  if (findPoint(app, id)?.outcome === 'open')
    return { type: 'point.settle', apps: ids, id, outcome: 'succeeded' };
  return end(
    'undone',
    `Data from before the update is back. To return to what it replaced: \`kith rollback ${id} -a ${app.name}\``,
  );
}
