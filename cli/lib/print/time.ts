import { formatDuration } from '../../../src/lib/text/duration.ts';

/** Formats a timestamp in local time, as Heroku does: `2026/01/02 10:00:00 +0100 (~ 3m ago)`. */
export function formatMoment(iso: string, now: number): string {
  const time = new Date(iso);
  if (Number.isNaN(time.getTime())) return iso;
  return `${formatDate(time)} (${formatAgo(now - time.getTime())})`;
}

/** `~ 3m ago` or `in ~ 6d`. Less than a minute ahead counts as now, because clocks differ. */
export function formatAgo(ms: number): string {
  return ms < -60_000 ? `in ~ ${formatDuration(-ms)}` : `~ ${formatDuration(ms)} ago`;
}

export function formatDate(time: Date): string {
  const two = (value: number): string => String(value).padStart(2, '0');
  const day = `${time.getFullYear()}/${two(time.getMonth() + 1)}/${two(time.getDate())}`;
  const clock = `${two(time.getHours())}:${two(time.getMinutes())}:${two(time.getSeconds())}`;
  const offset = -time.getTimezoneOffset();
  const zone = `${offset < 0 ? '-' : '+'}${two(Math.floor(Math.abs(offset) / 60))}${two(Math.abs(offset) % 60)}`;
  return `${day} ${clock} ${zone}`;
}
