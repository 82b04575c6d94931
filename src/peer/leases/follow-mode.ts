import { ChunkedMap } from '../../lib/collections/chunked-map.ts';
import { generationOf } from '../../ledger/apps/generation.ts';
import { hasGuard } from '../../lib/limits/needs-lease.ts';
import { sharesMark } from '../../dynos/placement/slot-volumes.ts';
import { knownSlots } from '../../dynos/placement/wanted.ts';
import { busyDynos } from '../dynos/busy-dynos.ts';
import type { Work } from '../work.ts';

/**
 * A slot's generation names the volumes that fail over, so that a dyno without a guard is replaced. A dyno that has one
 * serves in any mode, and takes the new generation as it runs.
 */
export function followMode({ state }: Work): void {
  const { view } = state.fold;
  for (const life of busyDynos(state).leased) {
    const { slot } = life;
    const app = view.apps.get(slot.app);
    if (app === undefined || !slot.volumes.some(hasGuard)) continue;
    const wanted = knownSlots(view, app).find((each) => each.slot === slot.slot);
    if (wanted === undefined || wanted.generation === slot.generation) continue;
    const stem = generationOf(app, slot.type, slot.index) ?? '';
    const before = sharesMark(view, app, slot.type, ({ id }) =>
      slot.volumes.some(({ volume, isLeased }) => volume === id && isLeased === true),
    );
    const rest = wanted.generation.slice(stem.length + sharesMark(view, app, slot.type).length);
    if (slot.generation !== stem + before + rest) continue;
    const next = { ...slot, generation: wanted.generation, volumes: wanted.volumes };
    state.dynos = ChunkedMap.from(state.dynos).with(life.dyno, { ...life, slot: next });
  }
}
