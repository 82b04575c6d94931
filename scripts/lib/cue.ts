import { EventEmitter, once } from 'node:events';
import { readFileSync } from 'node:fs';

export type Cue = {
  /** Completes "To go on, …". */
  readonly how: string;
  next(): Promise<unknown>;
};

/** Lets the user tell a script to go on: with Enter in its terminal, or else with a signal. */
export function listenForCue(): Cue {
  const cues = new EventEmitter();
  const next = (): Promise<unknown> => once(cues, 'cue');
  process.on('SIGUSR2', () => cues.emit('cue'));
  if (!isInForeground()) return { how: `run \`kill -USR2 ${process.pid}\``, next };
  process.stdin.on('data', () => cues.emit('cue'));
  return { how: 'press Enter', next };
}

/** A job in the background would be stopped if it read from the terminal. */
function isInForeground(): boolean {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const [, , group, , , foreground] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return process.stdin.isTTY && group === foreground;
}
