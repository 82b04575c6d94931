/*
 * Detects that this agent started from an old copy of its data directory. A peer stores its ops and its incarnation
 * before it sends them, so other peers can hold later ones only if this disk has lost them.
 */

import { followVolumes, restoredVolumes } from '../data/volumes/restored-volumes.ts';
import type { PeerFacts } from '../facts.ts';
import type { StoredOp } from '../ledger/op.ts';
import type { Work } from './work.ts';

/** Only the first sync counts. Later news about this peer comes from a running copy: see `twins-part.ts`. */
const FIRST_SYNC_MS = 10_000;

/** Checks facts about this peer that another peer has sent. */
export function checkOwnFacts(work: Work, facts: PeerFacts): void {
  const { run, incarnation } = work.state.identity;
  if (facts.run !== run && facts.incarnation >= incarnation) noteRestore(work);
}

/** Checks ops that this peer lacked. */
export function checkNewOps(work: Work, ops: readonly StoredOp[]): void {
  if (!ops.some(({ op }) => op.author === work.state.self)) return;
  noteRestore(work);
  // These ops may tell of volumes that came or left after the backup.
  work.state.restored = null;
}

export function followRestore({ state }: Work): void {
  const { restoredAt, restored, self } = state;
  const { view } = state.fold;
  if (restoredAt === null || restored?.view === view) return;
  const volumes =
    restored === null ? restoredVolumes(view, self) : followVolumes(restored.volumes, view, self);
  state.restored = { view, volumes };
}

function noteRestore({ state, now }: Work): void {
  // A peer that has just joined again keeps its key, but counts its incarnations anew.
  if (state.identity.incarnation === 1) return;
  if (now.mono - (state.firstLinkAt ?? now.mono) < FIRST_SYNC_MS) state.restoredAt ??= now.wall;
}
