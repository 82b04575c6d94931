/* What an agent and its supervisor (supervisor.ts) expect of each other. They are of different versions. */
import { extname, join } from 'node:path';
import { BUILD } from '../../lib/own-build.ts';
import { SIDE_FLAGS } from '../../lib/processes/compile-ahead.ts';
import { chooseVersion } from './choice.ts';

/** The exit status that asks the supervisor to choose a version again. */
export const SWITCH_STATUS = 75;
/** The version of the installed package. It differs from `BUILD` in a stored version. */
export const INSTALLED_VERSION: string = process.env['KITH_INSTALLED_VERSION'] ?? BUILD;
/** The bundle that this agent runs from, or null for the installed package. */
export const OWN_BUNDLE: string | null = process.env['KITH_BUNDLE'] ?? null;
/** Lists the bundles that the supervisor could not start. It is not on disk, which may be full. */
export const UNUSABLE_VARIABLE = 'KITH_UNUSABLE_BUNDLES';
/** Restarts the time limit of a trial. An old installed supervisor may ignore it. */
export const PROGRESS_MESSAGE = 'progress';

/** Tells the supervisor, if there is one, that a long start is advancing. */
export function extendTrial(): void {
  if (OWN_BUNDLE !== null && process.connected) process.send?.(PROGRESS_MESSAGE);
}

/** Returns only if this process is the version to run. */
export function startChosenVersion(dir: string): void {
  // Killing the process that the user started must end the agent too.
  if (OWN_BUNDLE !== null) {
    if (!process.connected) process.exit(1);
    process.once('disconnect', () => process.exit(1));
  } else if (chooseVersion(dir, BUILD, process.env[UNUSABLE_VARIABLE]?.split(',')) !== null)
    switchVersion(dir);
}

/** Ends this agent, which must be closed, and starts the chosen version. */
export function switchVersion(dir: string): never {
  if (OWN_BUNDLE !== null) process.exit(SWITCH_STATUS);
  return become('supervisor', [dir, ...process.argv.slice(2)]);
}

/** Replaces this process and keeps its pid, so that systemd or the shell sees no exit. */
export function become(script: 'supervisor' | '../../main', args: readonly string[]): never {
  const entry = join(import.meta.dirname, `${script}${extname(import.meta.filename)}`);
  process.execve?.(process.execPath, [process.execPath, ...SIDE_FLAGS, entry, ...args], process.env);
  throw new Error('This system cannot replace a running process');
}
