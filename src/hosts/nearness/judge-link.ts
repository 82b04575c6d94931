/*
 * Decides whether a direct link is near or far. Load and Wi-Fi only ever add time. So one quick round trip proves that
 * a link is near for as long as the connection lasts, while it takes many slow ones to call it far.
 */

const NEAR_MS_MAX = 5;
/** Below this, a busy host could be the cause, so more samples are needed. */
const CLEARLY_FAR_MS = 25;
const SAMPLES_IF_CLEAR = 16;
const SAMPLES_IN_DOUBT = 60;

export type Distance = 'near' | 'far' | 'unknown';

/** @param before what the previous connection was. The host may since have been carried to another place */
export function judgeLink(before: Distance, leastMs: number, samples: number): Distance {
  if (leastMs < NEAR_MS_MAX) return 'near';
  const isClear = before === 'far' || (before === 'unknown' && leastMs >= CLEARLY_FAR_MS);
  return samples >= (isClear ? SAMPLES_IF_CLEAR : SAMPLES_IN_DOUBT) ? 'far' : 'unknown';
}
