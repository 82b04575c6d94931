import { dequal } from 'dequal';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { backupRunsOf } from './backup-duties.ts';
import { isSamePlace } from './describe-backup.ts';
import { pointSchedules } from './point-schedules.ts';
import { proofKey, proofParents } from './fold-proofs.ts';
import { placeId } from './schedule-names.ts';
import { outsideTargets } from './spared-targets.ts';

export function scheduleBackup(fold: Fold, command: CommandOf<'backup.schedule'>): readonly OpDraft[] {
  const { subject, target, repository, passphrase } = command.schedule;
  // Restore points in the cluster's target must get its new access key.
  const followers = (subject.type === 'cluster' ? pointSchedules(fold.view.backups) : []).flatMap((each) => {
    const next = { ...each, target, ...(each.repository === repository && { passphrase }) };
    return isSamePlace(each.target, target) && !dequal(each, next) ? next : [];
  });
  return [command, ...followers.map((schedule) => ({ ...command, schedule }))].flatMap((each) =>
    scheduleDrafts(fold, each),
  );
}

function scheduleDrafts(
  { state, view }: Fold,
  { schedule, isByPolicy }: CommandOf<'backup.schedule'>,
): readonly OpDraft[] {
  const before = view.backups.schedules.get(schedule.id);
  if (isByPolicy === true && before !== undefined && before.isInherited !== true) return [];
  const parents = headsOf(state.backups.schedules.get(schedule.id));
  if (schedule.target.type === 'site') return [{ parents, body: { kind: 'backup.site-schedule', schedule } }];
  if (schedule.repository === undefined) return [{ parents, body: { kind: 'backup.schedule', schedule } }];
  return [{ parents, body: { kind: 'restic.schedule', schedule } }];
}

export function recordBackup(
  { view }: Fold,
  { outcome, serial: former }: CommandOf<'backup.run'>,
): readonly OpDraft[] {
  const serial = former ?? (backupRunsOf(view, outcome.schedule)[0]?.serial ?? 0) + 1;
  const kind = outcome.file?.restic === undefined ? 'backup.run' : 'restic.run';
  return [{ parents: [], body: { kind, outcome: { ...outcome, serial } } }];
}

export function forgetBackup({ view }: Fold, { run }: CommandOf<'backup.forget'>): readonly OpDraft[] {
  const isKnown = view.backups.runs.some(({ id }) => id === run);
  return isKnown ? [{ parents: [run], body: { kind: 'backup.forget' } }] : [];
}

export function recordCheck({ state }: Fold, { check }: CommandOf<'restic.check'>): readonly OpDraft[] {
  return [
    { parents: headsOf(state.backups.checks.get(check.schedule)), body: { kind: 'restic.check', check } },
  ];
}

export function recordProof({ state }: Fold, { proof }: CommandOf<'backup.proof'>): readonly OpDraft[] {
  const kind = proof.subject.type === 'cluster' ? 'backup.cluster-proof' : 'backup.proof';
  return [{ parents: proofParents(state.backups.proofs, proofKey(proof)), body: { kind, proof } }];
}

export function spareTargets({ state, view }: Fold, { isOn }: CommandOf<'backup.spare'>): readonly OpDraft[] {
  const places = new Set(isOn ? outsideTargets(view).map(placeId) : []);
  if (dequal(places, view.backups.spared ?? new Set())) return [];
  return [{ parents: headsOf(state.backups.spared), body: { kind: 'backup.spare', places: [...places] } }];
}

/** Writes only a change. */
export function recordAbsences(
  { state }: Fold,
  { place, runs }: CommandOf<'backup.missing'>,
): readonly OpDraft[] {
  const known = state.backups.absences?.get(place);
  if (dequal(known?.[0]?.value ?? [], runs)) return [];
  return [{ parents: headsOf(known), body: { kind: 'backup.missing', place, runs } }];
}
