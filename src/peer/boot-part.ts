import type { PeerId } from '../ids.ts';
import { verdictOf } from '../hosts/membership/membership.ts';
import { memberIdsIn } from './peer-statuses.ts';
import type { Work } from './work.ts';

/** How long to wait for members that we could not reach, since they may be booting too. */
export const BOOT_GRACE_MS = 6_000;
/** The wait if no member was reached at all, since this host's network may still be coming up. */
const ALONE_GRACE_MS = 10_000;
/** The longest wait, even if some addresses are still untried. This may be the only peer left. */
const BOOT_WAIT_MS_MAX = 20_000;
/** How long writes wait at startup for our membership to be confirmed. After that, an isolated peer accepts them. */
export const STANDING_WAIT_MS = 5_000;

/**
 * Whether this peer may assume that it is still a member. If it was removed while offline, its writes would be lost. It
 * therefore waits until it connects to a member, has tried all their addresses, or times out.
 */
export function mayBelong({ state, now }: Work): boolean {
  if (state.placeFrom === null || state.connected.size > 0) return true;
  if (now.mono >= state.bootedAt + STANDING_WAIT_MS) return true;
  return memberIdsIn(state).every((peer) => peer === state.self || isTried(state, peer));
}

/**
 * Whether this peer may start taking slots and duties. Work that looks unclaimed just after startup may be running
 * elsewhere, so the peer first waits to hear from every member, or to try all their addresses.
 */
export function hasBooted(work: Work): boolean {
  const { state, now } = work;
  if (state.placeFrom === null) return true;
  const unheard = memberIdsIn(state).filter((peer) => peer !== state.self && !isHeardOf(work, peer));
  const graceMs = state.facts.size === 0 ? ALONE_GRACE_MS : BOOT_GRACE_MS;
  const areTried = unheard.every((peer) => isTried(state, peer));
  const areFactsComing = state.exchange.asking.size > 0;
  const waitMs = unheard.length === 0 ? 0 : areTried && !areFactsComing ? graceMs : BOOT_WAIT_MS_MAX;
  const isOver = now.mono >= state.bootedAt + waitMs;
  state.placeFrom = isOver ? null : state.bootedAt + waitMs;
  return isOver;
}

/** Whether all of the peer's addresses failed, or it has none. */
function isTried(state: Work['state'], peer: PeerId): boolean {
  return state.missed.has(peer) || (state.addresses.get(peer) ?? []).length === 0;
}

/** Records that a member could not be reached during startup. It counts as absent until we hear from it. */
export function onMissed(work: Work, peer: PeerId): void {
  const { state } = work;
  if (state.placeFrom === null || state.missed.has(peer)) return;
  state.missed = new Set(state.missed).add(peer);
  work.replan = true;
}

/** Whether we have the peer's facts or know that it is down. A verdict counts only if we are connected to a peer. */
function isHeardOf({ state }: Work, peer: PeerId): boolean {
  const verdict = verdictOf(state.membership, peer);
  return state.facts.has(peer) || (state.connected.size > 0 && (verdict === 'down' || verdict === 'gone'));
}
