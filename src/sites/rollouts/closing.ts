/* A dyno that is never started cannot crash. So the first sites would pass an edition that closes every shop. */
import type { AppId } from '../../ids.ts';
import { planOf, rolloutOf } from '../../ledger/rollouts/rollouts.ts';
import type { View } from '../../ledger/view.ts';
import type { FrozenApp } from '../apps/app-settings.ts';
import type { RolloutPlan } from '../../ledger/rollouts/rollout-types.ts';

/** The process types that have dynos in the app's latest edition. */
export function typesAtSites(view: View, app: AppId): readonly string[] {
  const content = rolloutOf(view, app).current?.edition.content;
  return content?.tag === 'app' ? runningTypes(content.frozen) : [];
}

/** Names a type that `next` would stop unasked, if that leaves the sites without a web dyno or without any dyno. */
export function closingType(view: View, app: AppId, next: FrozenApp): string | undefined {
  const { isOn, quantities } = planOf(view, app);
  if (!isOn) return undefined;
  const running = runningTypes(next);
  return typesAtSites(view, app)
    .filter((type) => !running.includes(type) && quantities[type] !== 0)
    .find((type) => type === 'web' || running.length === 0);
}

/** Names a type that an admin has scaled to 0, if that leaves the sites without a web dyno or without any dyno. */
export function stoppedType({ quantities }: RolloutPlan, next: FrozenApp): string | undefined {
  const running = runningTypes(next);
  return Object.keys(quantities).find(
    (type) => quantities[type] === 0 && (type === 'web' || running.length === 0),
  );
}

function runningTypes({ settings }: FrozenApp): readonly string[] {
  return settings.flatMap((each) =>
    each.kind === 'formation' && (each.value?.quantity ?? 0) > 0 ? each.key : [],
  );
}
