/*
 * After a stall, a peer's timers fire before it has read what the others did meanwhile. It therefore writes nothing
 * that could conflict, and starts no release command, until their messages have had time to arrive.
 */

import { nextMembershipWake } from '../hosts/membership/membership.ts';
import { latenessMs } from '../hosts/membership/self-doubt.ts';
import { STALL_MS } from '../hosts/membership/timing.ts';
import { isReachable } from './homes.ts';
import type { Work } from './work.ts';

/** Enough to read the sockets' buffers, or to sync over a new link. */
const QUIET_MS = 300;
/** Other peers close their links during a long stall. They get this long to reconnect. */
const RECONNECT_MS_MAX = 5_000;

/** Call this before the failure detector runs, which resets its timer. */
export function noteStall(work: Work): void {
  const { state, now } = work;
  const { membership } = state;
  if (latenessMs(membership, nextMembershipWake(membership), now.mono) < STALL_MS) return;
  const peers = state.resuming?.peers ?? [...state.connected].filter((peer) => isReachable(work, peer));
  const latest = state.resuming?.latest ?? now.mono + RECONNECT_MS_MAX;
  if (peers.length > 0) state.resuming = { peers, latest, until: Math.min(latest, now.mono + QUIET_MS) };
}

export function resumeIfDue(work: Work): void {
  const { state, now } = work;
  const { resuming } = state;
  if (resuming === null) return;
  const areLinked = resuming.peers.every((peer) => isReachable(work, peer));
  const until = areLinked ? resuming.until : Math.min(resuming.latest, now.mono + QUIET_MS);
  state.resuming = now.mono >= until ? null : { ...resuming, until };
}
