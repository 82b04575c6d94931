/**
 * Timing for SWIM and Lifeguard, tuned by simulation. A silent host is `down` after a median of 2.9 s with 10 peers and
 * 4.2 s with 50. There are 0.01 false positives per peer-hour when every peer stalls for 1 s every 100 s.
 * @see Das et al. 2002, SWIM; Dadgar et al. 2018, Lifeguard
 */

/** One peer is probed per period, and one probes us. */
const PERIOD_MS = 500;
/** Up to this size, members are heard from so often that half the probe rate detects failures just as fast. */
export const FEW_MEMBERS = 16;
/** How long helpers have to respond to an indirect probe. */
export const INDIRECT_MS = 300;
/** A helper sends its nack after this long, early enough to arrive within `INDIRECT_MS`. */
export const RELAY_MS = 180;
export const HELPERS = 3;
/** Queued rumours go to this many random peers every `GOSSIP_MS`, until their retransmissions run out. */
export const GOSSIP_FANOUT = 3;
export const GOSSIP_MS = 100;
export const RUMOURS_PER_MESSAGE_MAX = 16;
/** An agent whose router still answers is given this long to come back. */
export const RESTART_MS = 30_000;
/** How long a first link to a listening agent may take, for each member of the cluster. */
export const LINKING_MS = 2_000;
export const HEALTH_MAX = 7;
/** The number of confirmations that reduces the suspicion timeout to its minimum. */
export const CONFIRMATIONS = 2;
/** How many peers verify an accusation. This yields enough confirmations even if some of them are down. */
export const JURORS = 3 * (CONFIRMATIONS + 1);
/** A wake-up this late means that our own event loop stalled. */
export const STALL_MS = 500;
/** The usual timeouts cover shorter round trips. */
export const DISTANCE_MS_MIN = 25;
/** Enough for two satellite links of 600 ms with a relay between them. */
export const DISTANCE_MS_MAX = 1_500;

/** Linux resends a lost packet after this time plus up to two round trips. */
const RESEND_MS = 200;
const DIRECT_MS_MIN = 100;
const DIRECT_MS_MAX = 200;
const DIRECT_MS_CEILING = 500;
const RTT_WEIGHT = 0.2;
const SUSPICION_MS = 2_000;
const SUSPICION_CEILING = 6;
const ALONE_FACTOR = 2;

/** What to add to a timeout for an exchange of `trips` round trips, of which one loses a packet. */
export function travelMs(distanceMs: number, trips: number): number {
  return distanceMs === 0 ? 0 : (trips + 2) * distanceMs + RESEND_MS;
}

/** The interval between probes. `members` includes this peer. */
export function periodMs(members: number): number {
  return members <= FEW_MEMBERS ? 2 * PERIOD_MS : PERIOD_MS;
}

/** How long to wait for an ack before asking helpers. Grows with `health`, which runs from 0 (healthy) to 7. */
export function directTimeoutMs(rttMs: number | null, health: number): number {
  const usual = Math.min(DIRECT_MS_MAX, Math.max(DIRECT_MS_MIN, 3 * (rttMs ?? DIRECT_MS_MAX)));
  return Math.min(DIRECT_MS_CEILING, usual * (1 + health));
}

/** Exponentially weighted round-trip time. */
export function nextRttMs(rttMs: number | null, sampleMs: number): number {
  return rttMs === null ? sampleMs : rttMs + RTT_WEIGHT * (sampleMs - rttMs);
}

/** The minimum suspicion timeout. `members` includes this peer. */
export function suspicionMsMin(members: number): number {
  return SUSPICION_MS * Math.max(1, Math.log10(members));
}

/**
 * The suspicion timeout. It is longest with a single accuser and shrinks with each confirmation.
 * @param witnesses the number of other reachable members, which could confirm the suspicion
 */
export function suspicionMs(members: number, witnesses: number, confirmations: number): number {
  const least = suspicionMsMin(members);
  const expected = Math.min(CONFIRMATIONS, witnesses);
  // If all peers go silent at once, the fault may be local, so allow it a little longer to clear.
  if (expected < 1) return members > 2 ? ALONE_FACTOR * least : least;
  const most = SUSPICION_CEILING * least;
  const share = Math.log(confirmations + 1) / Math.log(expected + 1);
  return Math.max(least, most - (most - least) * share);
}

/** How many times a rumour is sent before it is dropped. */
export function retransmits(members: number): number {
  return 4 * Math.ceil(Math.log10(members + 1));
}

/** The delay before the next port check of a peer that was lost `sinceMs` ago. */
export function portsBackOffMs(sinceMs: number): number {
  // A host's processes do not all exit at once, so the first check may run before the last socket closes.
  if (sinceMs < 120) return 40;
  return sinceMs < RESTART_MS + 5_000 ? 300 : 5_000;
}

/** The least delay after a check found the agent listening. The longer it has outlived its link, the less likely it is dying. */
export function openPortRestMs(sinceMs: number): number {
  return Math.min(sinceMs / 4, 15_000);
}
