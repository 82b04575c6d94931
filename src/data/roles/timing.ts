// No rule of safety depends on these times. They decide only when a peer asks for a change.

/** The longest time between two steps, unless the voter is calm. */
export const TICK_MS = 250;
/** A longer gap between steps means that this peer was stalled, which says nothing about the others. */
export const GAP_MS_MAX = 1_000;
/** The time between two steps of a resting voter; see `live-copies/rest.ts`. */
export const REST_MS = 15_000;
export const RESEND_MS = 700;

/** A follower that is silent for this long closes the primary to new clients. */
export const SILENT_MS = 2_000;
/** How much longer the primary waits before it goes on alone. */
export const DROP_MS = 1_500;
/** Counts from the primary's loss. Longer than the two above, so the primary wins if only their link is broken. */
export const CLAIM_MS = 4_000;
/** A primary that can reach no other voter stops after this time, which ends stale reads. */
export const FENCE_MS = 8_000;
/** How long a server may not answer its agent while its follower still streams. */
export const HUNG_MS = 10_000;
/** The same, once the stream has ended. */
export const DOWN_MS = 3_000;
/** How long a follower waits for a live primary that neither leads nor hands over. */
export const STUCK_MS = 15_000;
/** After its start, an agent needs up to this long to hear from the others. */
export const HEAR_MS = 6_000;
/** How long a stopped primary waits for the position of a live follower that is unlikely to have more. */
export const COMPARE_MS = 20_000;
export const FLUSH_MS = 20_000;
export const YIELD_MS = 8_000;
/** How long an outdated primary waits for a follower to switch to. */
export const RENEW_MS = 60_000;
/** How long a witness may be lost before another is chosen, or the server does without. */
export const NEW_WITNESS_MS = 30_000;
/** Long enough for a quick reboot, since a new follower copies all data. */
export const NEW_FOLLOWER_MS = 60_000;
/** A copy that moves across an uplink stays there, so a near host gets this long to return. */
export const FAR_FOLLOWER_MS = 10 * 60_000;
export const AVOID_MS = 3_600_000;
export const LAG_NEWS_MS = 5_000;
/** How often the voters hear of a new confirmed position, and of an unchanged one. */
export const TELL_MS = 2_000;
export const RETELL_MS = 60_000;
/** Once a position has been repeated twice to voters that stayed alive, they have stored it. */
export const SETTLED_RETELL_MS = 900_000;
/** How long a copy that has restarted waits for the other's host, which may be checking its disk after a power cut. */
export const BOOT_MS = 180_000;
/** Both disks may have filled together. The follower's host needs this long to look at its disk and tell. */
export const ESCAPE_MS = 3_500;
/** How long a follower lets a primary with a bad disk try to hand over, which loses nothing in Redis either. */
export const BAD_DISK_MS = 6_000;
/** A server that handed over because of a fault is not given the role back for the same reason within this time. */
export const FAILED_MS = 3_600_000;
