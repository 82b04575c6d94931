import { PlatformError } from '../../errors.ts';
import type { CommandOf } from '../../ledger/command.ts';
import { isRetiredStep } from '../../ledger/upgrades/retired-steps.ts';
import type { StepChoice } from '../../ledger/upgrades/upgrade-types.ts';
import { whyCutOff } from './step-notes.ts';
import type { StepSight } from './step-types.ts';
import { findSteps, type FoundStep, kindOf, openOrders, UPGRADE_STEPS } from './upgrade-steps.ts';

export type StepAction = 'apply' | 'decline';
export type StepWish = {
  readonly action: StepAction;
  readonly steps: readonly string[];
  readonly declined?: readonly string[] | undefined;
};

/**
 * An id that is not found has been done meanwhile.
 * @param declined the steps that the user saw as declined. Any other step that is declined by now stays so
 */
export function chooseSteps(
  sight: StepSight,
  action: StepAction,
  ids: readonly string[],
  declined: readonly string[] = ids,
): CommandOf<'step.choose'> {
  const unknown = ids.find((id) => kindOf(id) === undefined && !isRetiredStep(id));
  if (unknown !== undefined)
    throw new PlatformError('invalid_params', `Unknown upgrade step "${unknown}"`, {
      hint: 'See the steps with `kith upgrade:status`',
    });
  const found = findSteps(sight).filter(({ id }) => ids.includes(id));
  const [first] = whyCutOff(sight) === null ? openOrders(sight.view) : [];
  const begun = found.find(({ id, state }) => id === first?.id && state !== 'blocked');
  if (action === 'decline' && begun !== undefined && !('write' in UPGRADE_STEPS[begun.kind]))
    throw new PlatformError('conflict', `Cannot decline "${begun.id}": Kith is applying it`, {
      hint: 'Follow it with `kith upgrade:status`',
    });
  const isDeclined = ({ id, state }: FoundStep): boolean =>
    state === 'declined' || sight.view.steps?.get(id)?.tag === 'declined';
  const choices = found
    .filter((each) => action === 'decline' || !isDeclined(each) || declined.includes(each.id))
    .map((each) => ({ step: each.id, choice: choiceFor(each, action) }));
  return { type: 'step.choose', choices };
}

/** Kith cannot apply a manual step, so asking for one only takes its refusal back. */
function choiceFor({ state, target = '' }: FoundStep, action: StepAction): StepChoice {
  if (action === 'decline') return { tag: 'declined' };
  if (state === 'manual') return { tag: 'open' };
  return { tag: 'ordered', target, ...(state === 'declined' && { overrules: true }) };
}
