/* The takeover of all data of a silent host, which stays a member. It never uses a backup. */
import { PlatformError } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import type { Present } from '../../ledger/backups/copies.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { recoverCommand } from '../../ledger/volumes/recovery.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { allVolumes } from './obstacles.ts';
import { formatDuration } from '../../lib/text/duration.ts';
import { isReachable, planRecovery } from './plan-recovery.ts';
import { recoveryLosses } from './recovery-notes.ts';

const NEWEST = { backup: null };

export function mustBeSilent(view: View, { peers }: Present, host: PeerId): void {
  const verdict = peers.find(({ peer }) => peer === host)?.verdict;
  if (verdict !== 'alive' && verdict !== 'restarting') return;
  const name = view.members.get(host)?.name ?? host;
  throw new PlatformError('conflict', `Cannot recover the data of "${name}": it is ${verdict}`, {
    hint: `To move its data without loss, run \`kith peers:drain ${name}\`. If it has only just failed, try again shortly`,
  });
}

/** Includes those whose mirror has taken over already, so that a repeated request waits until they are ready. */
export function silentVolumes(view: View, present: Present, host: PeerId): readonly OwnedVolume[] {
  return allVolumes(view).filter(
    (owned) =>
      writerOf(owned.volume) === host ||
      (owned.volume.from?.peer === host && planRecovery(view, present, owned, NEWEST).tag === 'promoted'),
  );
}

/** What the promotion of a volume's mirror would lose, or why there will be none. */
export function takeoverWarnings(view: View, present: Present, owned: OwnedVolume): readonly string[] {
  const { roles, followerLedUntil } = owned.volume;
  if (followerLedUntil !== undefined && roles?.follower != null && isReachable(present, roles.follower.peer))
    return [
      `Unless a backup is newer, "${owned.app.name}" goes on with its follower, which was the primary until about ${formatDuration(Math.max(0, present.now - followerLedUntil))} ago. Later writes may be missing`,
    ];
  const plan = planRecovery(view, present, owned, NEWEST);
  if (plan.tag === 'refused') return [plan.error.message];
  return plan.tag === 'backup'
    ? [noLiveCopy(view, present, owned).message]
    : recoveryLosses(view, present, owned, plan);
}

export function noLiveCopy(view: View, present: Present, owned: OwnedVolume): PlatformError {
  const { app, volume } = owned;
  const plan = planRecovery(view, present, owned, NEWEST);
  const backup = plan.tag === 'backup' ? plan.backup : null;
  const newer = backup === null ? '' : ` that is newer than backup ${backup.id}`;
  return new PlatformError(
    'conflict',
    `The volume "${volume.name}" of "${app.name}" waits for its host: it has no usable live copy or follower${newer}`,
    {
      hint: `Start the host. To return to ${backup === null ? 'a backup, if there is one' : 'that backup'}, run \`${recoverCommand(app, volume)}\``,
    },
  );
}
