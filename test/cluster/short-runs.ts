import { readFileSync } from 'node:fs';

/** These spend memory to save CPU time: no early collections, and no costly optimising. */
const FLAGS = [
  '--min-semi-space-size=8',
  '--initial-old-space-size=192',
  '--external-memory-accounted-in-global-limit',
  '--no-memory-reducer',
  '--no-parallel-scavenge',
  '--max-opt=2',
];

/** Returns a launcher's text with V8 flags for tests. Its own flags suit an agent that runs for months on a small host. */
export function forShortRuns(launcher: string, ...more: readonly string[]): string {
  const flags = [...FLAGS, ...more].join(' ');
  return readFileSync(launcher, 'utf8').replace(/ flags='?--max-semi-space-size.*/, ` flags='${flags}'`);
}
