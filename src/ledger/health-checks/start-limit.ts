import type { HealthCheck } from './check-types.ts';

/** Begins the `lastEnd` of a dyno that was never up, or its `checkProblem` if it keeps running. */
export const NEVER_PASSED = 'never passed its health check';

/** Roughly how long a new dyno may take to pass these checks; 0 without checks. */
export function startLimitMs(checks: readonly HealthCheck[] = []): number {
  const limits = checks.map(({ probe, startPeriodMs, retries, intervalMs }) =>
    probe.tag === 'uptime' ? probe.ms : startPeriodMs + retries * intervalMs,
  );
  return Math.max(0, ...limits);
}
