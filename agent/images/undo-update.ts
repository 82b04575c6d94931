/*
 * An automatic update is on trial until it has served. Each state is an `image.trial` op, so any peer can continue.
 *
 * 1. `watching`: `agent/images/prepare-app.ts` records the current release and the backups, before the new release.
 * 2. `kept`: the host of a dyno saw it serve, or cannot rule that out (`agent/images/record-served.ts`). This is final.
 * 3. `restoring`: all new dynos have failed (`src/peer/judge-update.ts`). Placement stops the app, so a restore that
 *    is repeated loses nothing. Each finished volume leaves the list.
 * 4. `undone`: written together with the rollback. It causes the notification, and `tagStatus` holds the image back.
 */
import { backOffMs, type BackOff } from '../../src/back-off.ts';
import { runningDynos } from '../../src/api/dynos/dyno.ts';
import { messageOf } from '../../src/errors.ts';
import type { AppId, OpId } from '../../src/ids.ts';
import { backupOf, judgeUpdate, restoreHint, TRIAL_MS } from '../../src/peer/judge-update.ts';
import { boundHosts } from '../../src/images/image-hosts.ts';
import type { Backups } from '../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Logs } from '../../src/interfaces/logs.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { scheduledCopy } from '../../src/ledger/backups/copies.ts';
import type { Duty } from '../../src/ledger/duty.ts';
import { appOfImageDuty } from '../../src/ledger/images/image-duties.ts';
import { isRestoring } from '../../src/ledger/images/image-trial.ts';
import type { ImageTrial } from '../../src/ledger/images/image-types.ts';
import { uuidOf } from '../../src/names/uuid-of.ts';
import { plainLine } from '../../src/text/plain-text.ts';
import { pause } from '../lib/waiting/pause.ts';

export type UndoParts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'peers' | 'command' | 'when'>;
  readonly backups: Pick<Backups, 'restoreVolume'>;
  readonly logs: Pick<Logs, 'append'>;
};

const RETRY: BackOff = { firstMs: 2_000, maxMs: 120_000 };
/** About ten minutes, which outlasts a reboot of the backup's host. */
const RESTORE_TRIES_MAX = 11;
const REASON_CHARS_MAX = 300;

/** The worker of a `trial` duty. */
export async function undoFailedUpdate(parts: UndoParts, duty: Duty, signal: AbortSignal): Promise<void> {
  const { localPeer, logs } = parts;
  const find = (): App | undefined => appOfImageDuty(localPeer.view(), duty);
  const verdict = (app: App): ImageTrial | null =>
    judgeUpdate(localPeer.view(), app, localPeer.peers(), Date.now());
  const isDue = (app = find()): boolean =>
    app !== undefined && (isRestoring(app) ? isStopped(localPeer, app) : verdict(app) !== null);
  for (let tries = 1; await localPeer.when(isDue, { withinMs: TRIAL_MS, signal });) {
    signal.throwIfAborted();
    const app = find();
    if (app?.imageTrial == null) return;
    const before = app.imageTrial;
    const next = isRestoring(app)
      ? await restoreNext(parts, app, before, tries >= RESTORE_TRIES_MAX)
      : verdict(app);
    signal.throwIfAborted();
    if (next === null) {
      await pause(backOffMs(RETRY, tries++, Math.random()), signal);
      continue;
    }
    tries = 1;
    await saveTrial(localPeer, app.id, next);
    if (find()?.imageTrial === before) return;
    for (const note of next.notes.slice(before.notes.length))
      logs.append({
        app: app.id,
        source: 'app',
        process: 'api',
        text: `Undoing the automatic update. ${note}`,
      });
    if (next.state !== 'restoring') return;
  }
}

export async function saveTrial(
  localPeer: Pick<LocalPeer, 'command'>,
  app: AppId,
  trial: ImageTrial,
): Promise<void> {
  // Two peers that both have the duty create one rollback.
  const request = trial.state === 'undone' ? uuidOf('undo image update', trial.request) : null;
  await localPeer.command({ type: 'image.trial', app, trial }, { user: 'kith', request });
}

/** A host that has stopped its dynos knows of the restore, and has sent any news that the image has served. */
function isStopped(localPeer: UndoParts['localPeer'], app: App): boolean {
  const peers = localPeer.peers();
  return (
    boundHosts(localPeer.view(), app).every((host) =>
      peers.some(({ peer, verdict }) => peer === host && verdict === 'alive'),
    ) && runningDynos(app, peers).every(({ index }) => index === null)
  );
}

/** Returns null if the restore should be tried again. */
async function restoreNext(
  parts: UndoParts,
  app: App,
  trial: ImageTrial,
  isLastTry: boolean,
): Promise<ImageTrial | null> {
  const [run, ...backups] = trial.backups;
  if (run === undefined) return { ...trial, state: 'undone' };
  const note = await restore(parts, app, run, isLastTry);
  return note === null ? null : { ...trial, backups, notes: [...trial.notes, note] };
}

async function restore(
  { localPeer, backups }: UndoParts,
  app: App,
  run: OpId,
  isLastTry: boolean,
): Promise<string | null> {
  const { stored, volume } = backupOf(localPeer.view(), app, run);
  if (stored === undefined || volume === undefined) return 'A backup or its volume no longer exists';
  try {
    await backups.restoreVolume(scheduledCopy(stored), { app: app.id, volume: volume.id }, null);
    return `The volume "${volume.name}" was restored, and its replaced files are in the trash`;
  } catch (error) {
    const reason = plainLine(messageOf(error), REASON_CHARS_MAX);
    return isLastTry
      ? `The volume "${volume.name}" was not restored: ${reason}. ${restoreHint(stored)}`
      : null;
  }
}
