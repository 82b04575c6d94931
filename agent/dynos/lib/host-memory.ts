import { totalmem } from 'node:os';
import type { OwnLimits } from '../../../src/lib/limits/own-limits.ts';
import type { DynoSize } from '../../../src/dyno-sizes.ts';
import { memoryRoom } from '../../lib/processes/memory-room.ts';

export function hostMiB(): number {
  return Math.floor(totalmem() / 2 ** 20);
}

/** The quota of a dyno without a limit is the host's memory, as in `docker stats`. */
export function quotaMiBOf(limits: OwnLimits | null, size: DynoSize): number {
  return limits === null ? size.memoryMiB : (limits.memoryMiB ?? hostMiB());
}

/** Memory and swap that programs can still get. */
export function availableMiB(proc: string = '/proc'): number {
  const { available, swap } = memoryRoom(proc);
  return available + swap;
}
