/** Formatting a date is slow, and the lines of a flood share their millisecond. */
let last = { ms: NaN, text: '' };

/** Heroku's timestamp format: `2026-01-02T03:04:07.123456+00:00`. */
export function formatLogTime(timeUs: number): string {
  const ms = Math.floor(timeUs / 1_000);
  const micros = String(timeUs - ms * 1_000).padStart(3, '0');
  if (ms !== last.ms) last = { ms, text: new Date(ms).toISOString().slice(0, -1) };
  return `${last.text}${micros}+00:00`;
}
