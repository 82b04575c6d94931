export const UNKNOWN = '–';

const NUMBER = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const RELATIVE = new Intl.RelativeTimeFormat('en');
// Sweden writes times in the form that Kith uses everywhere.
const MOMENT = new Intl.DateTimeFormat('sv-SE', { dateStyle: 'short', timeStyle: 'medium' });
const UNITS = [
  ['year', 365 * 86_400_000],
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
] as const;
// oxlint-disable-next-line no-control-regex
const TERMINAL_CODES = /\x1b\[[0-9;:?]*[A-Za-z]|\0/g;

export const formatNumber = (value: number): string => NUMBER.format(value);

export function formatMs(ms: number): string {
  return ms < 1_000 ? `${formatNumber(ms)} ms` : `${formatNumber(ms / 1_000)} s`;
}

/** `2026-12-26 14:03:00` in the browser's time zone. The CLI prints and accepts the same form. */
export const formatMoment = (time: number | string): string => MOMENT.format(new Date(time));

/** `3 minutes ago` or `in 2 hours`. */
export function formatRelative(time: number, now: number): string {
  const unit = UNITS.find(([, ms]) => Math.abs(time - now) >= ms);
  if (unit !== undefined) return RELATIVE.format(Math.trunc((time - now) / unit[1]), unit[0]);
  // The peer's clock may be a few seconds ahead of the browser's.
  return time > now + 5_000 ? 'within a minute' : 'just now';
}

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

export const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

export const namesOf = (items: readonly { readonly name: string }[]): string =>
  items.map(({ name }) => name).join(', ');

/** Removes colours, cursor movements and keepalive bytes from a program's output. */
export const withoutCodes = (text: string): string => text.replace(TERMINAL_CODES, '');
