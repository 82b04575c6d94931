import type { View } from '../../ledger/view.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import type { RouteTable } from '../../network/routing/table.ts';
import type { PeerState } from '../state.ts';

/** Every change of a route asks about every dyno, and an old release is read from disk. */
const wishes = new WeakMap<WantedSlot, boolean>();

/** The local dynos with the rule `buffering`. Unless the user has set it, each dyno's own slug decides. */
export function bufferingFields({ dynos, fold }: PeerState): Pick<RouteTable, 'bufferedDynos'> {
  const buffered = [...dynos.values()].filter(({ slot }) => isBuffered(slot, fold.view));
  return buffered.length === 0 ? {} : { bufferedDynos: buffered.map(({ dyno }) => dyno) };
}

function isBuffered(slot: WantedSlot, { apps }: View): boolean {
  const app = apps.get(slot.app);
  const rule = app?.routing.get('buffering');
  if (rule !== undefined) return rule === 'on';
  const release = wishes.has(slot) ? undefined : app?.releases.get(slot.release);
  if (release !== undefined) wishes.set(slot, release.slug?.wantsBuffering === true);
  return wishes.get(slot) === true;
}
