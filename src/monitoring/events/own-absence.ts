import type { Absence } from '../../ledger/events/event-types.ts';
import type { Moment } from '../metrics/series-types.ts';

export type LastBeat = Moment & { readonly isClean: boolean };

export const bootedAt = ({ wallMs, uptimeSeconds }: Moment): number => wallMs - uptimeSeconds * 1_000;

/** Why and for how long this agent was away, given its last note and the moment of its start. */
export function ownAbsence(last: LastBeat, start: Moment): Omit<Absence, 'host' | 'run'> {
  const to = Math.round(start.wallMs);
  if (last.boot === start.boot && start.uptimeSeconds >= last.uptimeSeconds) {
    const awayMs = Math.round((start.uptimeSeconds - last.uptimeSeconds) * 1_000);
    return { cause: last.isClean ? 'restart' : 'crash', from: to - awayMs, to, awayMs, times: 1 };
  }
  const from = last.wallMs;
  // A host without a clock battery boots in 1970, or at a time that it saved before it went down.
  const length = bootedAt(start) < from ? { to: from, awayMs: null } : { to, awayMs: to - from };
  return { cause: last.isClean ? 'shutdown' : 'power', from, ...length, times: 1 };
}
