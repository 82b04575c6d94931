import { ownLimitsOf } from '../../lib/limits/own-limits.ts';
import { FIRST_GUESS_MIB, nextUsedMiB } from '../../lib/limits/memory-use.ts';
import { R15 } from './error-lines.ts';
import { log, stay, type LifeStep } from './life-step.ts';
import type { DynoEffect, DynoLife } from './types.ts';

export function onMeasured(life: DynoLife, memoryMiB: number): LifeStep {
  if (life.slot.isUnsized !== true) return stay(life);
  const usedMiB = nextUsedMiB(life.usedMiB ?? FIRST_GUESS_MIB, memoryMiB);
  return stay(usedMiB === life.usedMiB ? life : { ...life, usedMiB });
}

/** Log lines for a dyno that the kernel killed. The Engine does not say whether the dyno's or the host's memory ran out. */
export function killedLines({ slot }: DynoLife): readonly DynoEffect[] {
  const limits = ownLimitsOf(slot.container, slot.size);
  if (limits === null) return [log(R15), log('Stopping process with SIGKILL')];
  const cause =
    limits.memoryMiB === null ? 'The' : `The dyno reached its limit of ${limits.memoryMiB} MiB, or the`;
  return [log(`${R15} -> ${cause} host ran out of memory`)];
}
