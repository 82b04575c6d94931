/** `lifeMs` runs from the file's creation to its last write, and is 0 if the file system does not record it. */
export type FileHistory = { readonly bytes: number; readonly restMs: number; readonly lifeMs: number };

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** The coarsest timestamps. A second write within this time may leave no trace. */
export const TICK_MS_MAX = 2_000;
/** A file that took longer than a slow upload was edited in place, as databases and logs are. */
const UPLOAD_BYTES_PER_MS = 100;

/** How long a file must have rested to be linked, for each attempt but the last. */
const REST_MS = [
  { edited: 2 * DAY_MS, other: MINUTE_MS },
  { edited: Infinity, other: HOUR_MS },
  { edited: Infinity, other: 7 * DAY_MS },
] as const;

export const STAGING_ATTEMPTS = REST_MS.length + 1;

/**
 * Whether a backup reads a file from a staged copy instead of a hard link. A wrong guess costs another attempt. The last
 * attempt stages everything, so no write can spoil it.
 * @param attempt counts from 0
 */
export function planStaging(
  { bytes, restMs, lifeMs }: FileHistory,
  attempt: number,
): 'always' | 'if-room' | 'no' {
  const needed = REST_MS[attempt];
  if (needed === undefined || Math.abs(restMs) < TICK_MS_MAX) return 'always';
  // A time in the future was set on purpose.
  if (restMs < 0) return 'no';
  const isEdited = lifeMs > Math.min(TICK_MS_MAX + bytes / UPLOAD_BYTES_PER_MS, HOUR_MS);
  return restMs < (isEdited ? needed.edited : needed.other) ? 'if-room' : 'no';
}
