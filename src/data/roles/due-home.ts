import type { PeerId } from '../../ids.ts';
import type { VoterTurn } from './voting.ts';

export type HomeWorld = {
  /** Null unless the volume is away and its home is fit for it. */
  readonly fitHome?: () => { readonly peer: PeerId; readonly waitMs: number } | null;
};

/** The volume's home, if it should keep or get the second copy. A host that keeps failing never lasts the wait. */
export function dueHome(
  world: HomeWorld,
  span: VoterTurn['span'],
  holder: PeerId | undefined,
): PeerId | undefined {
  const home = world.fitHome?.();
  if (home == null) return undefined;
  return home.peer === holder || span('home fit', true) >= home.waitMs ? home.peer : undefined;
}
