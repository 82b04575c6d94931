import type { DynoLife } from '../../dynos/life/types.ts';
import { slugTimeoutsOf } from '../../ledger/containers/slug-timeouts.ts';
import type { View } from '../../ledger/view.ts';

/**
 * A slug's dyno takes new timeouts as it runs. Replacing it would cut short the very work that a longer timeout is for.
 * A wait that has begun keeps its limit.
 */
export function followTimeouts(life: DynoLife, { apps }: View): DynoLife {
  const { slot, state } = life;
  const app = apps.get(slot.app);
  if (slot.format === 'image' || app?.destroyed !== false || state.tag === 'stopping') return life;
  const wanted = slugTimeoutsOf(app, slot.type);
  const stopSeconds = wanted?.stopSeconds;
  const bootSeconds = (state.tag === 'starting' ? slot.timeouts : wanted)?.bootSeconds;
  if (stopSeconds === slot.timeouts?.stopSeconds && bootSeconds === slot.timeouts?.bootSeconds) return life;
  return { ...life, slot: { ...slot, timeouts: { stopSeconds, bootSeconds } } };
}
