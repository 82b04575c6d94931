import { choicesOf, isEnforced, type StackChoice } from '../../ledger/cluster/stack-image.ts';
import type { View } from '../../ledger/view.ts';
import { remembered } from '../../lib/collections/remembered.ts';
import type { PeerState } from '../state.ts';
import { choiceHere } from './choose-root.ts';

const unprovenChoices = remembered((view: View): readonly StackChoice[] =>
  [...view.apps.values()]
    .flatMap((app) => choicesOf(view, app))
    .filter(
      ({ former, hold, footing, current }) =>
        former !== undefined && hold === undefined && footing.missed !== current.id,
    ),
);

/** Whether `stepPatches` may have anything to do. While this is false, the agent neither loads nor calls it. */
export function hasPatchWork(state: PeerState): boolean {
  const { view } = state.fold;
  if (view.stacks.size === 0 || state.identity.runtime !== 'docker') return false;
  return (
    unprovenChoices(view).length > 0 ||
    state.dynos.values().some(({ slot, trial }) => {
      if (trial !== undefined) return true;
      const choice = choiceHere(state, slot);
      if (choice === undefined) return false;
      return slot.root === choice.wanted.id ? !choice.isSettled : isEnforced(view, choice);
    })
  );
}
