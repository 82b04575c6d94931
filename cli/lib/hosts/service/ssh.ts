import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { resolves } from '../../../../outside/resolves.ts';
import { NO_DEADLINE, run } from '../../../../outside/run.ts';
import { UsageError } from '../../line/cli-error.ts';
import { runProgram, succeeds } from './program.ts';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';

const SHARING = ['ControlMaster=auto', 'ControlPersist=600'];
const OPTIONS = ['ConnectTimeout=15', 'ServerAliveInterval=15'];

export function parseDestination(text: string): string {
  if (/^(?:\w[\w.@-]*@)?(?:\w[\w.-]*|[\da-f]*:[\da-f]*:[\w:.%]*)$/i.test(text)) return text;
  throw new UsageError(`Invalid SSH destination "${text}"`, 'Examples: pi@attic, or pi@10.0.0.3 --port 2222');
}

/** Runs scripts through the user's own `ssh`. They share one connection, so a password is asked for only once. */
export class Ssh implements AsyncDisposable {
  readonly #args: readonly string[];

  /** @param dir a private folder for the connection's socket */
  constructor(destination: string, flags: readonly string[], dir: string) {
    // The ssh of Windows cannot share a connection.
    const canShare = process.platform !== 'win32';
    this.#args = [
      ...flags,
      ...[...(canShare ? SHARING : []), ...OPTIONS].flatMap((option) => ['-o', option]),
      ...(canShare ? ['-S', join(dir, 'ssh')] : []),
      '--',
      destination,
    ];
  }

  /** The arguments that make `ssh` run a command line without a terminal. */
  argsFor(command: string): string[] {
    return ['-T', ...this.#args, command];
  }

  /** Returns the last line of output, because the user's shell may print a greeting first. */
  async run(
    script: string,
    options: { readonly input?: string | Readable; readonly hint?: string } = {},
  ): Promise<string> {
    const output = await runProgram('ssh', this.argsFor(inShell(script)), options);
    return output.split('\n').at(-1) ?? '';
  }

  /** Shows the script's output on stderr, and returns whether it succeeded. A terminal lets it ask for a password. */
  async show(script: string, hasTerminal: boolean): Promise<boolean> {
    const args = ['-q', hasTerminal ? '-t' : '-T', ...this.#args, inShell(script)];
    return await resolves(run('ssh', args, { ...NO_DEADLINE, stdio: [hasTerminal ? 0 : 'ignore', 2, 2] }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await succeeds('ssh', ['-O', 'exit', ...this.#args]);
  }
}

/** The login shell may not be a POSIX shell. */
export function inShell(script: string): string {
  return `sh -c ${shellQuote(script)}`;
}
