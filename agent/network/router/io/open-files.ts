import { readFileSync } from 'node:fs';

/** File descriptors reserved for peers, internal ports, logs and Node itself. */
const OTHERS = 2_000;

/** Returns how many client connections fit in the open file limit. Each needs a second descriptor for its dyno. */
export function connectionsWithin(openFilesMax: number): number {
  return Math.floor(Math.max(openFilesMax / 4, (openFilesMax - OTHERS) / 2));
}

/** Returns this process's open file limit, which Node has already raised to the hard limit. */
export function openFilesMax(): number {
  const limit = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
  return limit === undefined ? Infinity : Number(limit);
}
