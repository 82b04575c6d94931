import { ownLimitsOf, type OwnLimits } from '../../lib/limits/own-limits.ts';
import { FIRST_GUESS_MIB, nextUsedMiB } from '../../lib/limits/memory-use.ts';
import { R15 } from './error-lines.ts';
import { log, stay, type LifeStep } from './life-step.ts';
import type { DynoEffect, DynoLife } from './types.ts';
import { MEMORY_HARD_FACTOR } from '../../lib/limits/out-of-memory.ts';
import type { DynoSize } from '../../dyno-sizes.ts';

export const KILLED_BY_HOST = 'was killed because its host ran out of memory';

export function onMeasured(life: DynoLife, memoryMiB: number): LifeStep {
  if (life.slot.isUnsized !== true) return stay(life);
  const usedMiB = nextUsedMiB(life.usedMiB ?? FIRST_GUESS_MIB, memoryMiB);
  return stay(usedMiB === life.usedMiB ? life : { ...life, usedMiB });
}

/** Log lines for a dyno that the kernel killed, unless the host is known to be the cause. */
export function killedLines({ slot }: DynoLife): readonly DynoEffect[] {
  const limits = ownLimitsOf(slot.container, slot.size);
  if (limits === null) return [log(R15), log('Stopping process with SIGKILL')];
  const cause =
    limits.memoryMiB === null ? 'The' : `The dyno reached its limit of ${limits.memoryMiB} MiB, or the`;
  return [log(`${R15} -> ${cause} host ran out of memory`)];
}

export type MemoryKill = { readonly text: string; readonly peakMiB?: number };

type Killed = {
  readonly size: Pick<DynoSize, 'memoryMiB'>;
  readonly limits: OwnLimits | null;
  /** The dyno's use, if Kith killed it to save the host. */
  readonly killedAtMiB?: number | undefined;
  /** On the host, after the kill. */
  readonly availableMiB: number;
};

/** If more is available now than the dyno can have freed, the host had room, so the dyno has reached its own limit. */
export function describeKill({ size, limits, killedAtMiB, availableMiB }: Killed): MemoryKill {
  const byHost = 'its host ran out of memory';
  if (killedAtMiB !== undefined)
    return {
      text: `was killed for using ${inMiB(killedAtMiB)} when ${byHost}`,
      peakMiB: Math.round(killedAtMiB),
    };
  const quotaMiB = (limits ?? size).memoryMiB;
  if (quotaMiB === null) return { text: KILLED_BY_HOST };
  const peakMiB = limits === null ? quotaMiB * MEMORY_HARD_FACTOR : quotaMiB;
  const text = `was killed for using ${inMiB(peakMiB)} of memory, with a quota of ${inMiB(quotaMiB)}`;
  return availableMiB > peakMiB ? { text, peakMiB } : { text: `${text}, or because ${byHost}` };
}

/** `toLocaleString` would load several MiB of locale data. */
function inMiB(value: number): string {
  return `${value.toFixed(0).replace(/\B(?=(\d{3})+$)/g, ',')} MiB`;
}
