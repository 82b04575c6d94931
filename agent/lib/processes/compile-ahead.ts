import { join } from 'node:path';
import { run } from '../../../outside/run.ts';

/** Node flags for side processes. V8 only reuses cached code that was compiled with the same flags. */
export const SIDE_FLAGS = ['--max-semi-space-size=1', '--disable-warning=ExperimentalWarning'];
/**
 * Requests in flight must fit in the young generation, or they are copied and promoted. It grows only under load.
 * Collections are so short that waking helper threads would cost more than it saves.
 */
export const ROUTER_FLAGS = [
  '--max-semi-space-size=8',
  '--no-parallel-scavenge',
  // Two optimising compilers take about 10 MB more than one, and reach the same speed.
  '--no-maglev',
  // The router has no asynchronous context, which Node would otherwise save and restore around every read.
  '--no-async-context-frame',
  '--disable-warning=ExperimentalWarning',
];
const WITHIN_MS = 10_000;
/** Entry points already compiled. Skipping them lets a side process restart without delay. */
const compiled = new Set<string>();

/** The agent's environment plus a directory for Node's compile cache. */
export function sideEnv(dir: string): NodeJS.ProcessEnv {
  return {
    ...process.env,
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? join(dir, 'compile-cache'),
  };
}

/**
 * Fills Node's compile cache before a side process starts. The process then does not load the type stripper, which
 * saves 20 to 40 MB for its whole life. `entry` must exit immediately if its first argument is `--compile`.
 */
export async function compileAhead(
  entry: string,
  env: NodeJS.ProcessEnv,
  flags: readonly string[] = SIDE_FLAGS,
): Promise<void> {
  // A bundle has no types to strip.
  if (!entry.endsWith('.ts') || compiled.has(entry)) return;
  compiled.add(entry);
  // A failure only costs memory. Any real problem shows up when the process starts.
  await run(process.execPath, [...flags, entry, '--compile'], { env, withinMs: WITHIN_MS }).catch(() => null);
}
