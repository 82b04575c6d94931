import { clusterSize, type Draft, type MembershipState } from './state.ts';
import { FEW_MEMBERS, HEALTH_MAX, HELPERS, STALL_MS, suspicionMsMin } from './timing.ts';

const SEVERE_LAG_MS = 1_000;
const RECENT_MS = 5_000;
/** How long the backlog from a cluster's start may outlast the time for first links. */
const BACKLOG_MS = 120_000;

/**
 * Handles a stall of our own event loop, which makes other peers look silent. Cancels probes in flight and lengthens
 * timeouts. After a severe stall, we neither accuse peers nor let suspicions expire for one suspicion period.
 */
export function onLag(draft: Draft, ms: number): void {
  draft.probes = [];
  draft.health = Math.max(draft.health, Math.min(HEALTH_MAX, 1 + Math.floor(ms / SEVERE_LAG_MS)));
  if (ms < SEVERE_LAG_MS) return;
  draft.doubtUntil = Math.max(draft.doubtUntil, draft.now + suspicionMsMin(clusterSize(draft)));
}

/**
 * Treats it as a stall if we are overloaded and most near peers answer late. An agent with a backlog of messages keeps
 * all its deadlines, so it notices no stall. But its probes fail, and each failure adds more messages to every backlog.
 * Doubt delays a verdict, so it applies only where that flood would delay failovers more: while a large cluster starts.
 */
export function onSlowAck(draft: Draft): void {
  if (!draft.isOverloaded || clusterSize(draft) <= FEW_MEMBERS) return;
  const members = [...draft.members.values()];
  if (members.every(({ linkingUntil }) => draft.now >= (linkingUntil ?? -Infinity) + BACKLOG_MS)) return;
  const recent = members.filter(
    ({ distanceMs, heardAt }) => distanceMs === 0 && draft.now - heardAt < RECENT_MS,
  );
  const slow = recent.filter(({ roundTripsMs }) => (roundTripsMs.at(-1) ?? 0) >= STALL_MS).length;
  if (slow > HELPERS && slow > recent.length / 2) onLag(draft, 3 * SEVERE_LAG_MS);
}

/** Adjusts Lifeguard's local health score. Acks lower it; missed responses and rumours we must refute raise it. */
export function adjustHealth(draft: Draft, by: number): void {
  draft.health = Math.min(HEALTH_MAX, Math.max(0, draft.health + by));
}

/** How late this wake-up is. A long delay means that our event loop stalled. */
export function latenessMs(state: MembershipState, wakeAt: number, now: number): number {
  return state.nextProbeAt === null ? 0 : Math.max(0, now - wakeAt);
}
