import type { Interface } from 'node:readline/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { CliError, UsageError } from './cli-error.ts';
import type { World } from './world.ts';

const ASK_MS_MAX = 10 * 60_000;
/** A script's end of input looks like Ctrl+D, which a person may have meant as no. */
const GRACE_SECONDS = 5;

/**
 * Requires the user to confirm a destructive action by repeating a name, with `--confirm` or at a prompt.
 * @param names the name to ask for, then others that count too: Heroku's commands name the app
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

/** @param withinMs after this time, or at the end of the input, the answer is `silence` */
export async function ask(world: World, question: string, withinMs?: number, silence = ''): Promise<string> {
  const { createInterface } = await import('node:readline/promises');
  using reader = createInterface({ input: world.stdin, output: world.stderr });
  const signal = AbortSignal.timeout(withinMs ?? ASK_MS_MAX);
  try {
    const asked = reader.question(question, { signal });
    const answer = await (withinMs === undefined ? asked : answerOrEnd(reader, asked));
    if (answer !== null) return answer;
    world.stderr.write(
      `\nNo answer. The command goes on in ${GRACE_SECONDS} seconds, unless you press Ctrl+C\n`,
    );
    await sleep(GRACE_SECONDS * 1000);
    return silence;
  } catch (error) {
    // Ctrl+C and Ctrl+D also abort a question that needs an answer.
    if (!(error instanceof Error) || error.name !== 'AbortError') throw error;
    world.stderr.write('\n');
    if (signal.aborted && withinMs !== undefined) return silence;
    throw new CliError(signal.aborted ? 'Cancelled, because no answer came' : 'Cancelled');
  }
}

/** Null if the input ends without an answer. */
async function answerOrEnd(reader: Interface, asked: Promise<string>): Promise<string | null> {
  const { promise, resolve, reject } = Promise.withResolvers<string | null>();
  reader.once('SIGINT', () => reject(new DOMException('Cancelled', 'AbortError')));
  // An answer without a newline arrives as a line.
  reader.once('line', resolve);
  reader.once('close', () => resolve(null));
  return Promise.race([asked, promise]);
}
