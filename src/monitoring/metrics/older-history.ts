/* Reads the history file of formats below 22, which has one day, without peaks. */
import { z } from 'zod';
import { packSample, sampleShape, ticksPerPoint, type History, type Sample } from './history.ts';

const COARSE_TICKS = ticksPerPoint('24h');
const tierShape = z.array(z.object({ at: z.number(), sample: sampleShape }));
const olderShape = z.object({ tick: z.number(), fine: tierShape, coarse: tierShape });

/** Their file has the last hour twice: by tick in `fine`, and as part of the day in `coarse`. */
export function parseOlderHistory(stored: unknown): History {
  const { tick, fine, coarse } = olderShape.parse(stored);
  const entries = coarse.flatMap(({ at: step, sample }) => {
    const parts = fine.filter(({ at }) => Math.floor(at / COARSE_TICKS) === step);
    const rest = parts.map((part) => part.sample).reduce(without, sample);
    const at = Math.min((step + 0.5) * COARSE_TICKS, (parts[0]?.at ?? tick) - 1);
    return rest.seconds < 0.5 ? parts : [{ at, sample: rest }, ...parts];
  });
  return { tick, entries: entries.map(({ at, sample }) => packSample(at, sample)) };
}

function without(whole: Sample, part: Sample): Sample {
  const rows = Object.entries(whole.apps).map(
    ([app, row]) => [app, row.map((sum, at) => Math.max(0, sum - (part.apps[app]?.[at] ?? 0)))] as const,
  );
  return { ...whole, seconds: whole.seconds - part.seconds, apps: Object.fromEntries(rows) };
}
