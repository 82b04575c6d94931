import type { LogLine } from './line.ts';

/**
 * Merges streams by time, then peer, then `seq`. Only the next line of each process is compared, so a process's lines
 * keep their order even if the clock jumped. Lines from different processes on one peer are sorted too, because router
 * and dyno output reaches the log in batches, a few milliseconds late.
 * @param streams one per peer, each ordered by `seq`
 */
export function mergeByTime(streams: readonly (readonly LogLine[])[]): readonly LogLine[] {
  const merged: LogLine[] = [];
  // Each stack has its next line on top.
  const stacks = streams.flatMap(byProcess).map((lines) => lines.toReversed());
  while (stacks.length > 0) {
    const first = stacks.reduce((a, b) => (isBefore(b.at(-1), a.at(-1)) ? b : a));
    merged.push(...first.splice(-1));
    if (first.length === 0) stacks.splice(stacks.indexOf(first), 1);
  }
  return merged;
}

function byProcess(lines: readonly LogLine[]): readonly (readonly LogLine[])[] {
  return [...Map.groupBy(lines, ({ source, process }) => `${source}[${process}]`).values()];
}

function isBefore(a: LogLine | undefined, b: LogLine | undefined): boolean {
  if (a === undefined || b === undefined) return b === undefined;
  if (a.timeUs !== b.timeUs) return a.timeUs < b.timeUs;
  return a.peer === b.peer ? a.seq < b.seq : a.peer < b.peer;
}
