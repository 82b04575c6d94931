const SAMPLES_MAX = 200;

/** How far a follower is behind, in time. The primary's pings add to the stream each second, even without writes. */
export type Progress = {
  readonly confirmed: number;
  readonly confirmedAt: number;
  /** Offsets that the follower has not confirmed, and when the primary was first seen at each. Oldest first. */
  readonly pending: readonly { readonly offset: number; readonly at: number }[];
  /** The age of the oldest unconfirmed offset: the writes that a failover would lose. */
  readonly behindMs: number;
  /** How long it has confirmed nothing while it was behind. */
  readonly stalledMs: number;
};

/** @param now from a monotonic clock, in ms */
export function stepProgress(
  last: Progress | null,
  written: number,
  confirmed: number,
  now: number,
): Progress {
  const pending = (last?.pending ?? []).filter(({ offset }) => offset > confirmed);
  if (written > (pending.at(-1)?.offset ?? confirmed) && pending.length < SAMPLES_MAX) {
    pending.push({ offset: written, at: now });
  }
  const confirmedAt = last?.confirmed === confirmed ? last.confirmedAt : now;
  const behindMs = Math.round(now - (pending[0]?.at ?? now));
  return { confirmed, confirmedAt, pending, behindMs, stalledMs: Math.min(behindMs, now - confirmedAt) };
}
