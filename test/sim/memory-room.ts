import { phaseOf } from '../../src/dynos/life/life.ts';
import type { DynoLife } from '../../src/dynos/life/types.ts';
import { FIRST_GUESS_MIB, HOST_MIB } from '../../src/lib/limits/memory-use.ts';
import type { PeerEffect } from '../../src/peer/effects.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { boundTo } from '../../src/dynos/placement/wanted.ts';

/** Invariant: a peer claims an unsized slot that could run elsewhere only if it fits beside the peer's other dynos. */
export function mustHaveRoom(before: PeerState, after: PeerState, effects: readonly PeerEffect[]): void {
  const claimed = effects
    .flatMap((each) => (each.tag === 'dyno' && each.effect.tag === 'fetchSlug' ? [each.life] : []))
    .filter((life) => takenMiB(life) > life.slot.memoryMiB && boundTo(life.slot) === undefined)
    .filter(({ slot }) => !before.dynos.values().some((old) => old.slot.slot === slot.slot));
  if (claimed.length === 0) return;
  const others = [...after.dynos.values()].filter(
    (life) => before.dynos.has(life.dyno) && ['fetching', 'starting', 'up'].includes(phaseOf(life)),
  );
  const totalMiB = [...others, ...claimed].reduce((sum, life) => sum + takenMiB(life), HOST_MIB);
  const { name, capacity } = after.identity;
  if (totalMiB > capacity.memoryMiB)
    throw new Error(`${name} has claimed ${totalMiB} of ${capacity.memoryMiB} MiB`);
}

function takenMiB({ slot, usedMiB = FIRST_GUESS_MIB }: DynoLife): number {
  return Math.max(slot.memoryMiB, slot.isUnsized ? usedMiB : 0);
}
