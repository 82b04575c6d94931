import type { Readable } from 'node:stream';
import { resolves } from '../../../../outside/resolves.ts';
import { run, RunError } from '../../../../outside/run.ts';
import { CliError } from '../../line/cli-error.ts';

type Options = {
  readonly cwd?: string;
  readonly input?: string | Readable;
  /** The next step if the program fails. */
  readonly hint?: string;
};

/** Enough to copy a data directory on an SD card. */
const RUN_MS_MAX = 60 * 60_000;
const SYSTEM_PATH = '/usr/sbin:/usr/bin:/sbin:/bin';

/** Runs a program and returns its trimmed stdout. Throws a `CliError` with its stderr if it fails. */
export async function runProgram(
  file: string,
  args: readonly string[],
  { cwd = '/', input = '', hint }: Options = {},
): Promise<string> {
  // `su` keeps the user's PATH, which lacks the administration tools.
  const env = { ...process.env, PATH: `${process.env['PATH'] ?? '/bin'}:${SYSTEM_PATH}` };
  try {
    return (await run(file, args, { cwd, env, input, withinMs: RUN_MS_MAX, killSignal: 'SIGTERM' })).trim();
  } catch (cause) {
    if (!(cause instanceof RunError)) throw cause;
    const reason = (cause.tag === 'failed' && cause.stderr) || cause.reason;
    throw new CliError(`${file} failed: ${reason}`, { hint, cause });
  }
}

export function succeeds(file: string, args: readonly string[], options?: Options): Promise<boolean> {
  return resolves(runProgram(file, args, options));
}

export function hasProgram(name: string): Promise<boolean> {
  return succeeds('sh', ['-c', 'command -v "$0"', name]);
}
