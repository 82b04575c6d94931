import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import { messageOf } from '../../../src/errors.ts';
import type { Backups } from '../../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { scheduledCopy } from '../../../src/ledger/backups/copies.ts';
import { backupOf, restoreHint } from '../../../src/peer/updates/judge-update.ts';
import type { UpdateCommand } from '../../../src/peer/updates/step-update.ts';
import { plainLine } from '../../../src/lib/text/plain-text.ts';
import { pause } from '../../lib/waiting/pause.ts';

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view'>;
  readonly backups: Pick<Backups, 'restoreVolume'>;
};

const RETRY: BackOff = { firstMs: 2_000, maxMs: 120_000 };
/** About ten minutes, which outlasts a reboot of the backup's host. */
const TRIES_MAX = 11;
const REASON_CHARS_MAX = 300;

/**
 * Restores the next volume of a failed update that has the backups of `--backup-first`, and no restore point.
 * @returns the record of that step, or null if the app is no longer known to be stopped
 */
export async function restoreScheduled(
  parts: Parts,
  app: App,
  isStopped: () => Promise<boolean>,
  signal: AbortSignal,
): Promise<UpdateCommand | null> {
  const trial = app.imageTrial;
  if (trial === null) return null;
  const [run, ...backups] = trial.backups;
  const record = { type: 'image.trial', app: app.id } as const;
  if (run === undefined) return { ...record, trial: { ...trial, state: 'undone' } };
  const done = (note: string): UpdateCommand => ({
    ...record,
    trial: { ...trial, backups, notes: [...trial.notes, note] },
  });
  const { stored, volume } = backupOf(parts.localPeer.view(), app, run);
  if (stored === undefined || volume === undefined) return done('A backup or its volume no longer exists');
  for (let tries = 1; (await isStopped()) && !signal.aborted; tries += 1) {
    try {
      await parts.backups.restoreVolume(scheduledCopy(stored), { app: app.id, volume: volume.id }, null);
      return done(`The volume "${volume.name}" was restored, and its replaced files are in the trash`);
    } catch (error) {
      const reason = plainLine(messageOf(error), REASON_CHARS_MAX);
      if (tries >= TRIES_MAX)
        return done(`The volume "${volume.name}" was not restored: ${reason}. ${restoreHint(stored)}`);
    }
    await pause(backOffMs(RETRY, tries, Math.random()), signal);
  }
  return null;
}
