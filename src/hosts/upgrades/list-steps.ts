import type { UpgradeStepResource } from '../../api/hosts/upgrade-step.ts';
import type { StepRecord } from '../../ledger/upgrades/upgrade-types.ts';
import { whyCutOff } from './step-notes.ts';
import type { StepSight } from './step-types.ts';
import { findSteps, type FoundStep, openOrders, STEP_KINDS, UPGRADE_STEPS } from './upgrade-steps.ts';

/** A step stays listed until its order has ended, because its performer may still be checking the result. */
export function listSteps(sight: StepSight): readonly UpgradeStepResource[] {
  const [found, orders] = [findSteps(sight), openOrders(sight.view)];
  const cutOff = whyCutOff(sight);
  const ending = orders
    .filter((order) => found.every(({ id }) => id !== order.id))
    .map(({ id, kind }): FoundStep => ({ id, kind, state: 'pending', note: null }));
  return [...found, ...ending]
    .toSorted((a, b) => STEP_KINDS.indexOf(a.kind) - STEP_KINDS.indexOf(b.kind))
    .map((step) => {
      const { id, kind, command = null } = step;
      const { gain, cost, forScripts } = UPGRADE_STEPS[kind];
      const progress = progressOf(step, sight.view.steps?.get(id), orders[0]?.id === id, cutOff);
      return { id, gain, cost, for_scripts: forScripts, ...progress, command };
    });
}

function progressOf(
  { state, note, target = '' }: FoundStep,
  record: StepRecord | undefined,
  isFirst: boolean,
  cutOff: string | null,
): Pick<UpgradeStepResource, 'state' | 'note'> {
  if (record?.tag === 'declined') return { state: 'declined', note };
  if (record?.tag === 'ordered' && cutOff !== null) return { state: 'queued', note: cutOff };
  if (record?.tag === 'ordered')
    return { state: isFirst && state !== 'blocked' ? 'applying' : 'queued', note };
  if (record?.tag !== 'failed' || record.target !== target || state === 'blocked' || state === 'manual')
    return { state, note };
  const { failure } = record;
  return {
    state: state === 'pending' ? 'failed' : state,
    note: note === null || failure.includes(note) ? failure : `${failure}. ${note}`,
  };
}
