import { CliError, UsageError } from './cli-error.ts';
import type { World } from './world.ts';

const ASK_MS_MAX = 10 * 60_000;

/**
 * Requires the user to confirm a destructive action by repeating a name, with `--confirm` or at a prompt.
 * @param names the name to ask for, then others that count too: Heroku's commands and older scripts name the app
 * @param what a sentence that describes the action
 */
export async function confirm(
  world: World,
  names: string | readonly [string, ...string[]],
  given: string | undefined,
  what: string,
): Promise<void> {
  const accepted = typeof names === 'string' ? ([names] as const) : names;
  const [name] = accepted;
  if (given !== undefined && accepted.includes(given)) return;
  if (given !== undefined) {
    throw new UsageError(`Expected --confirm "${name}", got "${given}". Nothing was changed`);
  }
  if (world.stdin.isTTY !== true) {
    throw new UsageError(
      `${what}. Confirmation is required, so nothing was changed`,
      `Add --confirm ${name} to proceed`,
    );
  }
  const typed = await ask(world, `${what}.\nType ${name} to confirm: `);
  if (!accepted.includes(typed.trim()))
    throw new CliError(`"${typed.trim()}" does not match "${name}". Nothing was changed`);
}

/** Only for a terminal. Every answer but yes means no, and so does silence if `withinMs` is given. */
export async function askYesOrNo(world: World, question: string, withinMs?: number): Promise<boolean> {
  return /^y(?:es)?$/i.test((await ask(world, `${question} [y/N] `, withinMs)).trim());
}

/** @param withinMs after this time, the answer is `silence` */
export async function ask(world: World, question: string, withinMs?: number, silence = ''): Promise<string> {
  const { createInterface } = await import('node:readline/promises');
  using reader = createInterface({ input: world.stdin, output: world.stderr });
  const signal = AbortSignal.timeout(withinMs ?? ASK_MS_MAX);
  try {
    return await reader.question(question, { signal });
  } catch (error) {
    // Ctrl+C and Ctrl+D also abort the question.
    if (!(error instanceof Error) || error.name !== 'AbortError') throw error;
    world.stderr.write('\n');
    if (signal.aborted && withinMs !== undefined) return silence;
    throw new CliError(signal.aborted ? 'Cancelled, because no answer came' : 'Cancelled');
  }
}
