import { DOWN_MS } from '../../monitoring/problems/alarm-rules.ts';
import type { EventRow } from '../monitoring/event.ts';

/** Whether the home page counts a row. A busy host may be silent for some seconds, which matters only if it has effects. */
export function countsAsIncident({ level, outage, steps = [] }: EventRow): boolean {
  const isSilence = outage?.cause === 'cut' || outage?.cause === 'ongoing';
  if (isSilence && steps.length === 0 && (outage.seconds ?? Infinity) * 1_000 < DOWN_MS) return false;
  return level === 'warning' || level === 'error';
}
