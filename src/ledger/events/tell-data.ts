import type { OpBodyOf } from '../op.ts';
import type { BackupOutcome, BackupSchedule } from '../backups/backup-types.ts';
import type { Telling } from './event-types.ts';
import { isPointSchedule } from '../backups/point-schedules.ts';
import { added, change, did, forViewers, tell, turned, type Tellers } from './words.ts';

const succeeded = tell('backup', 'good');
const failed = tell('backup', 'error');
const failover = tell('failover', 'warning');
const BY_POLICY = ', following the protection policy';

export const DATA_TELLERS = {
  'addon.create': ({ addon, name, service, isHeir }) => ({
    ...did(
      'addon',
      change`${isHeir === true ? 'Began to restore' : 'Added'} the add-on ${name} (${service})`,
    ),
    jobs: [addon],
  }),
  'addon.rename': ({ name }) => change`Renamed an add-on to ${name}`,
  'addon.plan': ({ addon, plan }) => change`Requested the plan ${plan} for ${{ addon }}`,
  'addon.destroy': ({ addon }) => ({
    ...did('addon', change`Destroyed ${{ addon }}`),
    destroyedAddon: addon,
  }),
  'addon.rotate': ({ addon, stage }) =>
    stage === 'asked' ? change`Requested new credentials for ${{ addon }}` : null,
  'addon.settle': null,
  'addon.config': null,
  'addon.answer': null,
  'addon.dump': null,

  'volume.create': ({ place, name }) =>
    did('data', change`Created volume ${name} on ${{ host: place.peer }}`),
  'volume.destroy': ({ volume }) => did('data', change`Destroyed ${{ volume }}`),
  'volume.mount': ({ volume, mount }) =>
    mount === null ? change`Unmounted ${{ volume }}` : change`Mounted ${{ volume }} at ${mount.path}`,
  'volume.share': ({ path, from }) => change`${added(from !== null)} a shared volume at ${path}`,
  'volume.hold': ({ volume, why }) =>
    why === 'restore' ? tell('backup')`Began a restore of ${{ volume }}` : null,
  'volume.move': (move) => {
    const told = tellMove(move);
    return told?.type === 'failover' ? { ...told, away: move.from.peer } : told;
  },
  'volume.backup': ({ volume, kept }) =>
    kept === null
      ? change`Deleted a backup of ${{ volume }}`
      : succeeded`Backed up ${{ volume }} to ${{ host: kept.peer }}`,
  'volume.replicate': ({ wish }) => change`${turned(wish.isOn)} the database's follower`,
  'volume.mirror': ({ volume, wish }) =>
    wish.isOn && wish.inherits === 'all' && wish.peer === null
      ? change`Gave ${{ volume }} a live copy that takes over ${wish.failover === 'auto' ? 'by itself' : 'by command'}${BY_POLICY}`
      : change`${turned(wish.isOn)} the live copy of ${{ volume }}${wish.isOn ? `, with ${wish.failover === 'auto' ? 'automatic' : 'manual'} failover` : ''}`,
  'volume.silence': ({ volume, isSilenced }) =>
    change`${turned(!isSilenced)} the warning that ${{ volume }} has no copy`,
  'volume.home': ({ volume, home }) =>
    home.cause === 'chosen' ? change`Made ${{ host: home.peer }} the home of ${{ volume }}` : null,
  'volume.ready': null,
  'volume.roles': null,
  'volume.mirror-roles': null,

  'backup.schedule': tellSchedule,
  'backup.site-schedule': tellSchedule,
  'restic.schedule': tellSchedule,
  'backup.run': tellRun,
  'restic.run': tellRun,
  'restic.check': ({ check: { schedule, error } }) =>
    error === null ? null : failed`The check of the backups of ${{ schedule }} failed`,
  'backup.forget': null,
  'backup.missing': null,
  'backup.proof': tellProof,
  'backup.cluster-proof': tellProof,
  'backup.spare': ({ places }) => change`${turned(places.length === 0)} the deletion of old backups`,
  'protection.set': ({ policy: { hasFailover, pace = 'fast' } }) =>
    forViewers(change`Changed the policy that protects data. Failover is ${hasFailover ? pace : 'off'}`),
  'history.set': () => ({ ...change`Changed the settings of a rollback history`, isOfServer: true }),
  'history.report': null,
} satisfies Partial<Tellers>;

function tellSchedule({ schedule }: { readonly schedule: BackupSchedule }): Telling | null {
  if (isPointSchedule(schedule)) return null;
  const { id, isEnded, isInherited } = schedule;
  return change`${isEnded ? 'Ended the' : 'Scheduled'} backups of ${{ schedule: id }}${isInherited ? BY_POLICY : ''}`;
}

function tellRun({ outcome: { schedule, file, error } }: { readonly outcome: BackupOutcome }): Telling {
  if (file === null) return failed`The backup of ${{ schedule }} failed: ${error ?? 'unknown reason'}`;
  if (error === null) return succeeded`Backed up ${{ schedule }}`;
  return tell('backup', 'warning')`The backup of ${{ schedule }} is partial: ${error}`;
}

/** Leaves out the details, which name files inside the volume. */
function tellProof({
  proof: { subject, outcome, sampledFrom },
}: Pick<OpBodyOf<'backup.proof'>, 'proof'>): Telling {
  const name = subject.type === 'volume' ? `volume ${subject.name}` : 'the cluster';
  const what = subject.type === 'database' ? { addon: subject.addon } : name;
  const told = {
    passed: succeeded`A test restore of ${sampledFrom === null ? '' : 'a sample of '}${what} passed`,
    failed: failed`A test restore of ${what} failed`,
    untried: tell('backup', 'warning')`A test restore of ${what} could not finish`,
  };
  return { ...told[outcome], ...('app' in subject && { app: subject.app }) };
}

function tellMove(move: OpBodyOf<'volume.move'>): Telling | null {
  const { volume, handover } = move;
  const [from, to] = [{ host: move.from.peer }, { host: move.to.peer }];
  if (move.cause === 'failover')
    return failover`The database failed over from ${from} to ${to}. ${{ lossOfServer: volume }}`;
  if (move.cause === 'forced')
    return failover`The database's copy on ${to} was promoted by force. Writes that only ${from} had are missing`;
  if (move.isEcho === true) return tell('failover')`The database's primary changed from ${from} to ${to}`;
  if (move.cause === 'recovery')
    return failover`Began to recover ${{ volume }} on ${to}. Writes that only ${from} had are missing`;
  if (handover !== undefined && handover.cause !== 'switch')
    return {
      ...failover`The live copy of ${{ volume }} on ${to} took over from ${from}`,
      loss: { ...from, asOf: handover.asOf, copy: move.from.copy, isForced: handover.cause === 'forced' },
    };
  return from.host === to.host ? null : did('data', change`Moved ${{ volume }} from ${from} to ${to}`);
}
