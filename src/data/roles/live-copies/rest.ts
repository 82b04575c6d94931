/*
 * The voters of an idle volume have nothing to decide. They step on a message, on a change of the ledger, the facts or a
 * verdict, when `signsOf` changes, and otherwise only every `REST_MS`.
 */
import { CURRENT_MS } from '../../../lib/reports/mirror-status.ts';
import { confirmedOf } from '../confirmed.ts';
import { isCalm } from '../voting.ts';
import { PROOF_MS_MAX } from './as-writer.ts';
import type { MirrorState, MirrorWorld } from './mirror-state.ts';

/** What a resting voter must notice although nobody announces it. Null if it may not rest. */
export function signsOf(state: MirrorState, world: MirrorWorld): readonly unknown[] | null {
  const { roles, confirmed = 0 } = state.votes;
  if (!isCalm(state) || confirmedOf(state) !== confirmed) return null;
  if (world.place.peer !== world.self) return [world.isWriterBehind()];
  if (roles.follower === null) return [];
  const maySyncSoon =
    !roles.isInSync && world.wish.failover === 'auto' && (state.spans.get('fit') ?? 0) < PROOF_MS_MAX;
  if (maySyncSoon || (confirmed > 0 && state.told !== confirmed)) return null;
  const ageMs = world.fedAgeMs(roles.follower.copy);
  return [world.fedPosition(roles.follower.copy), ageMs === null ? null : ageMs <= CURRENT_MS];
}
