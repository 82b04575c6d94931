/*
 * A copy that took writes may go to the trash only if its own host passed it on to a successor that became ready, or if
 * a user destroyed that very copy. A move passes on all writes, and a restore replaces them on purpose.
 *
 * Every other such copy is overruled, and becomes kept data. The successor falls under the same rule, so it does not
 * matter which of two concurrent histories wins: the last copy of the other one is kept.
 */
import type { PeerId } from '../../ids.ts';
import type { OpBodyOf } from '../op.ts';

/** It only grows, so the order of the ops does not matter. */
export type Succession = {
  /** The copies to which each copy was passed on. */
  readonly successors: ReadonlyMap<string, ReadonlySet<string>>;
  /** Copies that were replaced without their host. */
  readonly abandoned: ReadonlySet<string>;
  /** Copies that took turns as a database's primary. Their roles say which are overruled. */
  readonly seated: ReadonlySet<string>;
};

export const NO_SUCCESSION: Succession = { successors: new Map(), abandoned: new Set(), seated: new Set() };

export function withMove(known: Succession, author: PeerId, move: OpBodyOf<'volume.move'>): Succession {
  const { from, to, handover, cause, isEcho } = move;
  if (isEcho === true) return { ...known, seated: new Set(known.seated).add(from.copy).add(to.copy) };
  if (from.copy === to.copy) return known;
  // An older agent's recovery has no cause, so only its author shows what it is.
  const isPassedOn = handover ? handover.cause === 'switch' : author === from.peer && cause !== 'recovery';
  if (!isPassedOn) return { ...known, abandoned: new Set(known.abandoned).add(from.copy) };
  const next = new Set(known.successors.get(from.copy)).add(to.copy);
  return { ...known, successors: new Map(known.successors).set(from.copy, next) };
}

/** The copies in which a history ends, including the current one. */
export function lastCopies(
  { successors, abandoned, seated }: Succession,
  ready: ReadonlySet<string>,
): readonly string[] {
  const isLast = (copy: string): boolean => successors.get(copy)?.isDisjointFrom(ready) ?? true;
  return [...abandoned, ...ready.difference(seated).values().filter(isLast)];
}
