/* The commands with which data leaves the policy, or returns to it. */
import { allVolumes } from '../backups/obstacles.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Command } from '../../ledger/command.ts';
import { backupChoice, copyChoice, failoverChoice } from '../../ledger/protection/opt-outs.ts';
import { policyOf } from '../../ledger/protection/policy.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { inheritedId } from './plan-backups.ts';
import { subjectOfVolume } from './sight.ts';

/** Records an ended schedule, as if a user had ended the policy's. */
export function* declineBackups(view: View, owned: OwnedVolume): Generator<Command> {
  const place = {
    subject: subjectOfVolume(owned),
    target: { type: 'peer', peer: writerOf(owned.volume) },
  } as const;
  if (backupChoice(view, place.subject) !== 'policy') return;
  const { cron, zone, keep } = policyOf(view);
  const schedule = { ...place, id: inheritedId(place), cron, zone, keep, passphrase: null, isEnded: true };
  yield { type: 'backup.schedule', schedule };
}

/** Only marks what exists. The policy then changes it when that is safe. A user's running schedules stay. */
export function* resetChoices(view: View, app: App): Generator<Command> {
  for (const { id, mirror } of app.volumes.values()) {
    if (mirror === undefined || mirror.inherits === 'all') continue;
    const wish = { isOn: mirror.isOn, peer: null, failover: mirror.failover, inherits: 'all' } as const;
    yield { type: 'volume.mirror', app: app.id, volume: id, wish };
  }
  for (const schedule of view.backups.schedules.values()) {
    const { subject, isEnded, isInherited } = schedule;
    if (subject.type !== 'cluster' && subject.app === app.id && isEnded && isInherited !== true)
      yield { type: 'backup.schedule', schedule: { ...schedule, isInherited: true } };
  }
}

/** The ledger does not say whether a user chose manual failover for a copy from before the policy, so an admin must. */
export function* adoptCopies(view: View): Generator<Command> {
  for (const { app, volume } of allVolumes(view)) {
    if (copyChoice(volume) !== 'own' || failoverChoice(volume) !== 'off') continue;
    const named = volume.mirror?.peer ?? null;
    const peer = named !== null && view.members.get(named)?.state === 'member' ? named : null;
    const wish = { isOn: true, peer, failover: 'manual', inherits: 'failover' } as const;
    yield { type: 'volume.mirror', app: app.id, volume: volume.id, wish };
  }
}
