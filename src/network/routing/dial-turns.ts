export type DialShare = { readonly running: number; readonly waiting: { readonly size: number } };
export type DialLimits = { readonly total: number; readonly each: number };

/**
 * Chooses the app or database that may dial a peer next: the one with the fewest dials under way.
 * @param shares in the order of their last turns, oldest first
 */
export function nextToDial<Share extends DialShare>(
  shares: Iterable<Share>,
  limits: DialLimits,
): Share | null {
  let total = 0;
  let next: Share | null = null;
  for (const share of shares) {
    total += share.running;
    if (share.waiting.size > 0 && share.running < (next?.running ?? limits.each)) next = share;
  }
  return total < limits.total ? next : null;
}

/** On a short way, more handshakes at once end no sooner, and make all other traffic wait for the two routers' CPUs. */
const NEAR_EACH_MAX = 4;

export function dialLimits(total: number, isDistant: boolean): DialLimits {
  return { total, each: isDistant ? total : NEAR_EACH_MAX };
}
