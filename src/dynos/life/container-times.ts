import type { WantedSlot } from '../placement/types.ts';
import { R12 } from './error-lines.ts';
import { EXIT_TIMEOUT_MS } from './timeouts.ts';

type Slot = Pick<WantedSlot, 'container' | 'timeouts'>;

export function exitMs({ container, timeouts }: Slot): number {
  const seconds = (container ?? timeouts)?.stopSeconds;
  return seconds === undefined ? EXIT_TIMEOUT_MS : seconds * 1_000;
}

export function stoppingLine({ container }: Slot): string {
  if (container?.stopSignal !== undefined) return `Stopping the main process with ${container.stopSignal}`;
  if (container?.isPulled === true) return "Stopping the main process with the image's stop signal";
  return 'Stopping all processes with SIGTERM';
}

export function exitTimeoutLine(slot: Slot): string {
  if (slot.container === undefined) return R12.replace('30 seconds', `${exitMs(slot) / 1_000} seconds`);
  return `Error R12 (Exit timeout) -> At least one process failed to exit within ${exitMs(slot) / 1_000} seconds of the stop signal`;
}

export function containerBootLine(port: number | undefined, bootMs: number): string {
  const goal = port === undefined || port === 0 ? 'start' : `bind to port ${port}`;
  const hint = 'Set port or boot_timeout with `kith ps:set TYPE KEY=VALUE -a APP`';
  if (bootMs === Infinity) return `Still waiting for the process to ${goal}, without a time limit. ${hint}`;
  return `Error R10 (Boot timeout) -> Process failed to ${goal} within ${bootMs / 1_000} seconds of launch. ${hint}`;
}
