import type { AppId } from '../../../src/ids.ts';
import type { Backups } from '../../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { appOfImageDuty } from '../../../src/ledger/images/image-duties.ts';
import { isRestoring } from '../../../src/ledger/images/image-trial.ts';
import type { ImageTrial } from '../../../src/ledger/images/image-types.ts';
import { UPDATE_AGE_MS_MAX } from '../../../src/outcomes/limits.ts';
import {
  isStopped,
  requestOf,
  stepUpdate,
  type UpdateCommand,
} from '../../../src/peer/updates/step-update.ts';
import { restoreScheduled } from './restore-scheduled.ts';

export type WatchParts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'peers' | 'catchUp' | 'command' | 'when' | 'open'>;
  readonly backups: Pick<Backups, 'restoreVolume'>;
  readonly logs: Pick<Logs, 'append'>;
};

/** The worker of a `trial` duty. `src/peer/updates/step-update.ts` explains the steps. */
export async function watchUpdate(parts: WatchParts, duty: Duty, signal: AbortSignal): Promise<void> {
  const { localPeer, logs } = parts;
  const find = (): App | undefined => appOfImageDuty(localPeer.view(), duty);
  const next = (app: App, peers = localPeer.peers()): UpdateCommand | null =>
    stepUpdate(localPeer.view(), app, peers, Date.now(), localPeer);
  const needsBackup = (app = find(), peers = localPeer.peers()): boolean =>
    app !== undefined &&
    isRestoring(app) &&
    app.imageTrial?.point === undefined &&
    isStopped(localPeer.view(), app, peers);
  const isDue = (app = find()): boolean => app !== undefined && (needsBackup(app) || next(app) !== null);
  while (await localPeer.when(isDue, { withinMs: UPDATE_AGE_MS_MAX.undo, signal })) {
    // A link that returns makes a step due before the news that another peer has taken it.
    const peers = await localPeer.catchUp(signal);
    signal.throwIfAborted();
    const app = find();
    if (app?.imageTrial == null) return;
    const isStillDue = async (): Promise<boolean> => {
      const answered = await localPeer.catchUp(signal);
      return needsBackup(find(), answered);
    };
    const command = needsBackup(app)
      ? await restoreScheduled(parts, app, isStillDue, signal)
      : next(app, peers);
    signal.throwIfAborted();
    // The duty tries again after a pause.
    if (command === null) return;
    await send(localPeer, command);
    if (find() === app) return;
    if (command.type !== 'image.trial') continue;
    const { state, notes } = command.trial;
    const verb = state === 'kept' ? 'Keeping' : 'Undoing';
    for (const note of notes.slice(app.imageTrial.notes.length))
      logs.append({
        app: app.id,
        source: 'app',
        process: 'api',
        text: `${verb} the automatic update. ${note}`,
      });
    if (state !== 'restoring') return;
  }
}

export function saveTrial(
  localPeer: Pick<LocalPeer, 'command'>,
  app: AppId,
  trial: ImageTrial,
): Promise<void> {
  return send(localPeer, { type: 'image.trial', app, trial });
}

async function send(localPeer: Pick<LocalPeer, 'command'>, command: UpdateCommand): Promise<void> {
  await localPeer.command(command, { user: 'kith', request: requestOf(command) });
}
