import { finished } from 'node:stream/promises';
import { join } from 'shlex';
import { fillWords, hideArgs, type Args } from '../../../src/lib/settings/sealed-words.ts';
import type { DynoId } from '../../../src/ids.ts';
import type { ExecSession, Runtime } from '../../../src/interfaces/runtime.ts';
import type { CommandProbe, Outcome } from '../../../src/ledger/health-checks/check-types.ts';
import { within } from '../../lib/waiting/within.ts';
import { answered, failed, OUTPUT_LENGTH_MAX, unknown, timedOut } from './outcomes.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';

const BEGIN_MS_MAX = 90_000;
/** How long the runtime gets to answer a question or to kill a command. */
const ANSWER_MS_MAX = 5_000;
const LAST_OUTPUT_MS = 500;
const NO_ANSWER = 'the runtime does not respond';

/** Runs the command of one check in one dyno. At most one copy of it runs at a time. */
export class CommandProber {
  readonly #runtime: Pick<Runtime, 'exec'>;
  readonly #dyno: DynoId;
  /** The last command, until it is known to have ended. */
  #session: ExecSession | null = null;

  constructor(runtime: Pick<Runtime, 'exec'>, dyno: DynoId) {
    this.#runtime = runtime;
    this.#dyno = dyno;
  }

  /**
   * Rejects if the runtime fails. The time that it needs to accept the command does not count.
   * @param args the values for a sealed command, which the outcome never shows
   */
  async probe({ command }: CommandProbe, timeoutMs: number, args: Args = {}): Promise<Outcome> {
    // An agent without root cannot kill a command in an image without a shell.
    if (await this.#isLastRunning()) return timedOut('the command timed out and is still running');
    const words = typeof command === 'string' ? command : fillWords(command, args);
    const program =
      typeof words === 'string' ? { command: words } : { command: join([...words]), argv: words };
    const session = await within(
      this.#runtime.exec(this.#dyno, { ...program, env: {}, tty: null }),
      BEGIN_MS_MAX,
      () => new Error(NO_ANSWER),
      (late) => late.stdio.destroy(),
    );
    this.#session = session;
    try {
      return await follow(session, timeoutMs, args);
    } finally {
      this.stop();
      if ((await unlessLate(session.ended, ANSWER_MS_MAX)) !== 'late') this.#session = null;
    }
  }

  /** Kills the command, if it runs. */
  stop(): void {
    this.#session?.stdio.destroy();
  }

  async #isLastRunning(): Promise<boolean> {
    return this.#session !== null && (await answerOf(this.#session.isRunning()));
  }
}

async function follow(session: ExecSession, timeoutMs: number, args: Args): Promise<Outcome> {
  const { stdio, ended } = session;
  // A value is hidden only once all of it has arrived.
  const keptLength = Math.max(OUTPUT_LENGTH_MAX, ...Object.values(args).map(({ length }) => length));
  let kept = '';
  // A command usually prints its error last.
  stdio
    .setEncoding('utf8')
    .on('data', (text: string) => (kept = hideArgs(kept + text, args).slice(-keptLength)));
  const output = (): string => kept.slice(-OUTPUT_LENGTH_MAX);
  const isRead = finished(stdio, { writable: false }).catch(() => {});
  stdio.end();
  if ((await unlessLate(ended, timeoutMs)) === 'late' && (await answerOf(session.isRunning())))
    return timedOut(`the command timed out after ${timeoutMs / 1_000} s`, output());
  const { status, signal } = await answerOf(ended);
  if (status === 0) return { tag: 'passed' };
  // Runtimes also report SIGKILL when they lose track of a command.
  if (status === null && (signal ?? 'SIGKILL') === 'SIGKILL') return unknown('the command was interrupted');
  await unlessLate(isRead, LAST_OUTPUT_MS);
  return status === null
    ? failed(`the command exited with ${signal}`, output())
    : answered(`the command exited with status ${status}`, output());
}

async function answerOf<T>(request: Promise<T>): Promise<T> {
  const answer = await unlessLate(request, ANSWER_MS_MAX);
  if (answer === 'late') throw new Error(NO_ANSWER);
  return answer;
}
