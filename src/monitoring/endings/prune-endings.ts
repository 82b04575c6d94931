import type { AppId } from '../../ids.ts';
import type { Ending } from './ending.ts';
import { isFailure, subjectOf } from './fold-endings.ts';

export const HOST_BYTES_MAX = 8 * 2 ** 20;
/** The least that a file takes on disk. */
const BLOCK_BYTES = 4_096;
/** For each subject. A month of daily failures fits, and so does a job's whole history. */
const ROWS_MAX = 30;

export type Keeping = {
  /** Wall ms. Older lines go, and their rows stay. */
  readonly linesSince: number;
  readonly isGone: (app: AppId) => boolean;
  /** Whether a job's history still shows the run. It keeps some old ones. */
  readonly isListed: (run: Ending) => boolean;
};

const sizes = new WeakMap<Ending, number>();

/** Applies the limits of time. What it leaves unchanged keeps its identity. */
export function unexpired(endings: readonly Ending[], { linesSince, isGone }: Keeping): readonly Ending[] {
  return endings.flatMap((ending) => {
    if (isGone(ending.app)) return [];
    const { first, firstAt, lastAt, lines } = ending;
    const kept =
      first?.lines.length && firstAt < linesSince ? { ...ending, first: { ...first, lines: [] } } : ending;
    return lines.length > 0 && lastAt < linesSince ? { ...kept, lines: [] } : kept;
  });
}

/** Applies the limits of space. `endings` are in the order of their arrival, so a wrong clock cannot push out a new one. */
export function pruneEndings(endings: readonly Ending[], { isListed }: Keeping): readonly Ending[] {
  const surplus = new Set(
    [...Map.groupBy(endings, subjectOf).values()].flatMap((rows) =>
      rows.slice(0, -ROWS_MAX).filter((row) => isFailure(row) || !isListed(row)),
    ),
  );
  return fairShare(
    endings.filter((each) => !surplus.has(each)),
    HOST_BYTES_MAX,
    BLOCK_BYTES,
  );
}

/** What fits into `bytesMax`. The largest app gives way first, with the oldest row of its largest subject. */
export function fairShare(
  endings: readonly Ending[],
  bytesMax: number,
  rowBytesMin: number = 0,
): readonly Ending[] {
  const weigh = (ending: Ending): number => Math.max(rowBytesMin, bytesOf(ending));
  const inTurns = (rows: readonly Ending[], groupOf: (row: Ending) => string): readonly Ending[] =>
    [...Map.groupBy(rows, groupOf).values()]
      .flatMap((group) => {
        let used = 0;
        return group.map((row) => ({ row, used: (used += weigh(row)) }));
      })
      .sort((a, b) => a.used - b.used)
      .map(({ row }) => row);
  let left = bytesMax;
  const ranked = inTurns(inTurns(endings.toReversed(), subjectOf), ({ app }) => app);
  const kept = new Set(ranked.filter((row) => (left -= weigh(row)) >= 0));
  return endings.filter((each) => kept.has(each));
}

function bytesOf(ending: Ending): number {
  const bytes = sizes.get(ending) ?? Buffer.byteLength(JSON.stringify(ending));
  sizes.set(ending, bytes);
  return bytes;
}
