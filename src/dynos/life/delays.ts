import { DELAY_MS_MAX, describeDelay } from '../../lib/limits/start-delay.ts';
import type { Now } from '../../step.ts';
import { log, stay, type LifeStep } from './life-step.ts';
import type { DynoEvent, DynoLife } from './types.ts';

/** A shorter delay is not worth a log line. */
const QUIET_MS = 10_000;
/** A tick that is this late shows that the agent has stalled. The next measurement comes within the same time. */
const STALL_MS = 5_000;

/** Moves the boot timeout by the time that the dyno has lost. */
export function onDelayed(life: DynoLife, { delay, ms }: DynoEvent & { tag: 'delayed' }): LifeStep {
  const { state, delayedMs: beforeMs = 0 } = life;
  if (state.tag === 'fetching' && delay === 'turn')
    return stay({ ...life, delay }, [
      log(`Waiting for ${describeDelay(delay)}, because other dynos are starting on this host`),
    ]);
  if (state.tag !== 'starting' || delay === 'turn') return stay(life);
  const delayedMs = Math.min(DELAY_MS_MAX, beforeMs + ms);
  const deadline = state.deadline + delayedMs - beforeMs;
  const isNews = delay !== null && beforeMs < QUIET_MS && delayedMs >= QUIET_MS;
  return stay(
    { ...life, delay, delayedMs, state: { ...state, deadline } },
    isNews
      ? [log(`Waiting for ${describeDelay(delay)}. This wait does not count toward the boot timeout`)]
      : [],
  );
}

/** The load that delays a dyno may stall its agent too, which then has not measured that time. Null if the start is overdue. */
export function excuseStall(life: DynoLife, deadline: number, now: Now): LifeStep | null {
  const { delay, delayedMs = 0 } = life;
  const ms = now.mono - deadline + STALL_MS;
  if (delay == null || now.mono - deadline < STALL_MS || delayedMs + ms > DELAY_MS_MAX) return null;
  return onDelayed(life, { tag: 'delayed', delay, ms });
}
