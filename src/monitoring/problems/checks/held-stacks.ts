import type { App } from '../../../ledger/apps/app-types.ts';
import { choicesOf, stackStanding } from '../../../ledger/cluster/stack-image.ts';
import type { View } from '../../../ledger/view.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

export function heldStacks(view: View, app: App): readonly Problem[] {
  if (app.footings === undefined || stackStanding(view, app) !== 'held') return [];
  const [hold] = choicesOf(view, app).flatMap((choice) => choice.hold ?? []);
  const given = { app: app.name, id: app.id, why: hold?.reason ?? '', isAsked: hold?.isAsked === true };
  return [problem('stack_held_back', given)];
}
