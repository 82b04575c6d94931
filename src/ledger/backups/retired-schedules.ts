/*
 * A retired schedule without runs leaves the view, and goes to disk with the next snapshot. A host that was away may
 * still have made a backup with it, so every op about a schedule first brings it back.
 */
import type { FoldOp } from '../fold-op.ts';
import { LayeredMap } from '../layered-map.ts';
import type { BackupBody } from './backup-types.ts';
import { applyBackup, type BackupsState } from './fold-backups.ts';

export function applyWithRetired(state: BackupsState, op: FoldOp, body: BackupBody): BackupsState {
  const ids = schedulesIn(state, op, body);
  return ids.reduce(putAway, applyBackup(ids.reduce(broughtBack, state), op, body));
}

function schedulesIn({ runs }: BackupsState, { parents }: FoldOp, body: BackupBody): readonly string[] {
  if ('schedule' in body) return [body.schedule.id];
  if ('outcome' in body) return [body.outcome.schedule];
  if ('check' in body) return [body.check.schedule];
  if ('proof' in body) return [body.proof.schedule];
  return runs.filter(({ id }) => parents.includes(id)).map(({ schedule }) => schedule);
}

function broughtBack(state: BackupsState, id: string): BackupsState {
  const own = state.schedules.has(id) ? undefined : state.retiredSchedules?.get(id);
  if (own === undefined) return state;
  return {
    ...state,
    schedules: new Map([...state.schedules, ...own.schedules]),
    checks: new Map([...state.checks, ...own.checks]),
    ...(state.proofs && { proofs: new Map([...state.proofs, ...(own.proofs ?? [])]) }),
  };
}

function putAway(state: BackupsState, id: string): BackupsState {
  const isRetired = state.schedules.get(id)?.every(({ value }) => value.isRetired === true) === true;
  if (!isRetired || state.runs.some(({ schedule }) => schedule === id)) return state;
  const part = (isOwn: boolean): Pick<BackupsState, 'schedules' | 'checks' | 'proofs'> => {
    const of = <T>(map: ReadonlyMap<string, T>): ReadonlyMap<string, T> =>
      new Map([...map].filter(([key]) => key.startsWith(id) === isOwn));
    const { schedules, checks, proofs } = state;
    return { schedules: of(schedules), checks: of(checks), ...(proofs && { proofs: of(proofs) }) };
  };
  const before: BackupsState['retiredSchedules'] = state.retiredSchedules ?? LayeredMap.empty();
  return { ...state, ...part(false), retiredSchedules: before.with(new Map([[id, part(true)]])) };
}
