import type { Schedule } from '../../dynos/schedule/schedule-types.ts';
import { isClockSet, lastTick, nextTick } from '../../dynos/schedule/schedule.ts';

/** Long enough for a reboot at the wrong moment. A site that comes back later must not switch in its opening hours. */
const OPEN_MS = 15 * 60_000;

/** How long until the site may begin a switch: 0 if it may now, and `Infinity` if its clock cannot tell. */
export function msUntilWindow({ cron, zone }: Schedule, now: number): number {
  if (!isClockSet(now)) return Infinity;
  // An empty `TZ` means UTC, but ICU gives it a name that Croner rejects.
  const schedule = { cron, zone: zone === 'Etc/Unknown' ? 'UTC' : zone };
  if (now - (lastTick(schedule, now) ?? -Infinity) < OPEN_MS) return 0;
  return (nextTick(schedule, now) ?? Infinity) - now;
}
