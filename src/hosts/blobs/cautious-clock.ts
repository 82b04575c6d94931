import { DUMP_KEPT_MS } from '../../ledger/reach.ts';
import type { Now } from '../../step.ts';

/**
 * The wall time by which blobs expire. It follows a jump forward only after a week, when all that was stored before the
 * jump has really expired.
 * @returns that time, and the readings for the next call
 */
export function cautiousTime(
  before: readonly Now[],
  now: Now,
): { readonly wall: number; readonly readings: readonly Now[] } {
  const projected = ({ wall, mono }: Now): number => wall + now.mono - mono;
  const slower = before.filter((each) => now.mono - each.mono < DUMP_KEPT_MS && projected(each) < now.wall);
  return { wall: projected(slower[0] ?? now), readings: [...slower, now] };
}
