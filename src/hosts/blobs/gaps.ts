import type { PeerId } from '../../ids.ts';

/** A range of a blob that has not arrived. `to` is exclusive, and Infinity until the blob's size is known. */
export type Gap = {
  readonly from: number;
  readonly to: number;
  /** The peer that is sending the range. */
  readonly peer: PeerId | null;
};

/** A smaller range arrives sooner than another peer could start on half of it. */
const SPLIT_BYTES_MIN = 2 * 1024 ** 2;

/**
 * Finds work for an idle peer: a gap without a sender, half of the largest gap, or the last bytes of a much slower peer.
 * Fast peers are idle more often, so each peer sends in proportion to its speed.
 * @param sent the bytes that a peer has sent so far
 * @returns the gap and the offset from which the peer takes it over, or null if the peer cannot help
 */
export function planRange<G extends Gap>(
  gaps: readonly G[],
  idle: PeerId,
  sent: (peer: PeerId) => number,
): { readonly gap: G; readonly from: number } | null {
  const free = gaps.find(({ peer }) => peer === null);
  if (free !== undefined) return { gap: free, from: free.from };
  const [largest] = gaps.toSorted((a, b) => b.to - b.from - (a.to - a.from));
  if (largest === undefined || largest.to === Infinity) return null;
  if (largest.to - largest.from >= SPLIT_BYTES_MIN)
    return { gap: largest, from: Math.ceil((largest.from + largest.to) / 2) };
  const slow = gaps.find(({ peer }) => peer !== null && 2 * sent(peer) < sent(idle));
  return slow === undefined ? null : { gap: slow, from: slow.from };
}
