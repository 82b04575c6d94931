/*
 * A wish without automatic failover opens a gap in a volume's leases: the writer drops them as soon as it sees that wish.
 * Turning failover on again does not close the gap, because the writer may be cut off by then, while the roles still say
 * "in sync". Only the writer closes it, by publishing roles in sync after it has seen both wishes. Clocks play no part.
 */
import type { OpId } from '../../ids.ts';
import type { FoldOp } from '../fold-op.ts';
import type { OpBodyOf } from '../op.ts';
import type { MirrorWish } from './mirror-types.ts';
import { hasLapsed } from './roles.ts';

/** A gap has the id of the wish that opened it. */
export type LeaseGaps = {
  /** For each wish, the latest gaps up to and including it. */
  readonly byWish: ReadonlyMap<OpId, readonly OpId[]>;
  /** As `BASE GAP`, because each writer answers only for its own dynos. */
  readonly closed: ReadonlySet<string>;
};

export const NO_GAPS: LeaseGaps = { byWish: new Map(), closed: new Set() };

export function gapsAfterWish(gaps: LeaseGaps, { id, parents }: FoldOp, wish: MirrorWish): LeaseGaps {
  const latest = wish.isOn && wish.failover === 'auto' ? gapsOf(gaps, parents) : [id];
  return { ...gaps, byWish: new Map(gaps.byWish).set(id, latest) };
}

export function gapsAfterRoles(
  gaps: LeaseGaps,
  { author, parents }: FoldOp,
  { base, roles }: OpBodyOf<'volume.mirror-roles'>,
): LeaseGaps {
  const followsAuto = parents.some((id) => gaps.byWish.get(id)?.includes(id) === false);
  if (!followsAuto || author !== roles.primary.peer || !roles.isInSync || hasLapsed(roles)) return gaps;
  const closed = gapsOf(gaps, parents).map((gap) => `${base} ${gap}`);
  return { ...gaps, closed: new Set([...gaps.closed, ...closed]) };
}

/** @param wishes the current wish and those concurrent with it, which the writer may have seen first */
export function hasOpenGap(gaps: LeaseGaps, wishes: readonly OpId[], base: string): boolean {
  return gapsOf(gaps, wishes).some((gap) => !gaps.closed.has(`${base} ${gap}`));
}

function gapsOf({ byWish }: LeaseGaps, ops: readonly OpId[]): readonly OpId[] {
  return [...new Set(ops.flatMap((id) => byWish.get(id) ?? []))];
}
