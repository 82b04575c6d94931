import { SERVER_COMMAND } from '../../lib/databases/takes-orders.ts';
import { startLimitMs } from '../../ledger/health-checks/start-limit.ts';
import { containerBootLine } from './container-times.ts';
import { R10, R10_DATA, R10_OPEN, R10_WEB } from './error-lines.ts';
import { RECOVERY_TIMEOUT_MS } from './timeouts.ts';
import { BOOT_TIMEOUT_MS } from '../../ledger/containers/slug-timeouts.ts';
import type { DynoLife } from './types.ts';
import { runsAsInDocker } from './runs-as-in-docker.ts';
import { hasBootFallback } from '../../ledger/containers/boot-fallback.ts';
import { recovers } from '../../lib/databases/recovers.ts';

export function bootMs(slot: DynoLife['slot']): number {
  // It may copy a whole database, or wait for hosts that are off.
  if (slot.isSeat === true) return Infinity;
  const setMs = ((slot.container ?? slot.timeouts)?.bootSeconds ?? 0) * 1_000;
  if (setMs > 0 && !hasBootFallback(slot.container, slot.isInGroup === true)) return setMs;
  if (runsAsInDocker(slot)) return Infinity;
  // Rebuilding one large index can take hours, and would begin again after each kill.
  if (recovers(slot) && slot.command === SERVER_COMMAND) return Infinity;
  return Math.max(setMs, recovers(slot) ? RECOVERY_TIMEOUT_MS : BOOT_TIMEOUT_MS, startLimitMs(slot.checks));
}

/** When a start is overdue. A container without a limit then only gets a log line, because its port may be wrong. */
export function overdueMs(slot: DynoLife['slot']): number {
  return bootMs(slot) === Infinity && runsAsInDocker(slot) ? BOOT_TIMEOUT_MS : bootMs(slot);
}

export function bootTimeout({ slot, address }: DynoLife): string {
  if (slot.container !== undefined || runsAsInDocker(slot))
    return containerBootLine(address?.port, bootMs(slot));
  if (recovers(slot) && slot.timeouts?.bootSeconds === undefined) return R10_DATA;
  const other = slot.listens ? R10_OPEN : R10;
  return (slot.type === 'web' ? R10_WEB : other).replace('60 seconds', `${bootMs(slot) / 1_000} seconds`);
}
