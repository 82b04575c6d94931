import { preciseDuration } from '../../lib/text/duration.ts';
import type { EventResource, EventRow } from '../monitoring/event.ts';
import type { TimeRange } from '../../lib/text/time-range.ts';

export function isOngoing({ outage, incident }: EventResource): boolean {
  return outage?.cause === 'ongoing' || incident?.ended_at === null;
}

/** Whether any part of the row happened in the range. */
export function isWithin(row: EventRow, range: Partial<TimeRange>): boolean {
  return [row, ...(row.steps ?? [])].some((each) => overlaps(Date.parse(each.at), endOf(each), range));
}

export function overlaps(
  fromMs: number,
  toMs: number,
  { sinceUs = -Infinity, untilUs = Infinity }: Partial<TimeRange>,
): boolean {
  return fromMs * 1_000 <= untilUs && sinceUs <= toMs * 1_000;
}

/** Such as `3 times in 12m 5s`. Null unless the event is an incident with a length or repeats. */
export function spanText(event: EventResource): string | null {
  if (event.incident === undefined) return null;
  const { times } = event.incident;
  if (isOngoing(event)) return times > 1 ? `${times} times, ongoing` : 'ongoing';
  const ms = endOf(event) - Date.parse(event.at);
  if (times > 1) return `${times} times in ${preciseDuration(ms)}`;
  return ms > 0 ? `lasted ${preciseDuration(ms)}` : null;
}

function endOf(event: EventResource): number {
  if (isOngoing(event)) return Infinity;
  return Date.parse(event.incident?.ended_at ?? event.at) + (event.outage?.seconds ?? 0) * 1_000;
}
