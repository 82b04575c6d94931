import type { FoldOp } from '../fold-op.ts';
import type { LayeredMap } from '../layered-map.ts';
import { type Register, writtenBy } from '../register.ts';
import type { BackupBody, BackupCheck, BackupRun, BackupSchedule, BackupsView } from './backup-types.ts';
import { applyProof, type ProofsState, toProofs } from './fold-proofs.ts';
import { type AbsencesState, withAbsence } from './absences.ts';

export type BackupsState = {
  readonly schedules: ReadonlyMap<string, Register<BackupSchedule>>;
  readonly checks: ReadonlyMap<string, Register<BackupCheck>>;
  readonly proofs?: ProofsState;
  readonly spared?: Register<readonly string[]>;
  readonly absences?: AbsencesState;
  /** Counts only for those that `schedules` lacks. */
  readonly retiredSchedules?: LayeredMap<string, Pick<BackupsState, 'schedules' | 'checks' | 'proofs'>>;
  /** Needs no tombstones: a run is a parent of the op that removes it, so it is always applied first. */
  readonly runs: readonly BackupRun[];
};

export const NO_BACKUPS: BackupsState & BackupsView = {
  schedules: new Map<string, never>(),
  checks: new Map<string, never>(),
  runs: [],
};

export function applyBackup(state: BackupsState, op: FoldOp, body: BackupBody): BackupsState {
  const { schedules, checks, runs } = state;
  if ('proof' in body) return { ...state, proofs: applyProof(state.proofs, op, body.proof) };
  if (body.kind === 'backup.spare') return { ...state, spared: writtenBy(op, state.spared, body.places) };
  if (body.kind === 'backup.missing') {
    const written = writtenBy(op, state.absences?.get(body.place), body.runs);
    return { ...state, absences: new Map(state.absences).set(body.place, written) };
  }
  if (body.kind === 'backup.run' || body.kind === 'restic.run')
    return { ...state, runs: [...runs, { ...body.outcome, id: op.id }] };
  if (body.kind === 'backup.forget')
    return { ...state, runs: runs.filter(({ id }) => !op.parents.includes(id)) };
  if (body.kind === 'restic.check') {
    const { schedule } = body.check;
    return {
      ...state,
      checks: new Map(checks).set(schedule, writtenBy(op, checks.get(schedule), body.check)),
    };
  }
  const { id } = body.schedule;
  return { ...state, schedules: new Map(schedules).set(id, writtenBy(op, schedules.get(id), body.schedule)) };
}

export function toBackupsView({
  schedules,
  checks,
  runs,
  proofs,
  absences,
  spared = [],
}: BackupsState): BackupsView {
  // A user's choice beats what the policy wrote without knowing of it.
  const latest = [...schedules.values()].flatMap(
    (writes) => (writes.find(({ value }) => value.isInherited !== true) ?? writes[0])?.value ?? [],
  );
  const checked = [...checks.keys()].sort().flatMap((id) => checks.get(id)?.[0]?.value ?? []);
  // Of concurrent choices, the one that deletes less wins.
  const places = new Set(spared.flatMap(({ value }) => value).sort());
  const byId = new Map(latest.sort((a, b) => (a.id < b.id ? -1 : 1)).map((each) => [each.id, each]));
  const seen = absences ? runs.map((run) => withAbsence(run, byId.get(run.schedule), absences)) : runs;
  return {
    ...(places.size > 0 && { spared: places }),
    checks: new Map(checked.map((each) => [each.schedule, each])),
    ...(proofs && { proofs: toProofs(proofs) }),
    schedules: byId,
    runs: seen.toSorted((a, b) => b.serial - a.serial || b.at - a.at || (a.id < b.id ? -1 : 1)),
  };
}
