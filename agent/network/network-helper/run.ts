import { run as runProgram } from '../../../outside/run.ts';
import { messageOf } from '../../../src/errors.ts';

const WITHIN_MS = 10_000;

/** Runs one of the host's network tools. They all share one deadline. */
export function run(program: string, args: readonly string[], input = ''): Promise<string> {
  return runProgram(program, args, { input, withinMs: WITHIN_MS });
}

/** Runs commands of ip(8) in one process, and stops at the first error. */
export async function ip(...commands: readonly string[]): Promise<void> {
  await run('ip', ['-batch', '-'], `${commands.join('\n')}\n`);
}

/** Runs all commands and ignores errors. For removing what may be gone already. */
export async function tryIp(...commands: readonly string[]): Promise<void> {
  await run('ip', ['-force', '-batch', '-'], `${commands.join('\n')}\n`).catch(() => undefined);
}

export async function ipList<Row>(...args: readonly string[]): Promise<readonly Row[]> {
  return JSON.parse((await run('ip', ['-json', ...args])) || '[]') as readonly Row[];
}

/** Runs commands of nft(8) as one transaction. */
export function nft(commands: string): Promise<string> {
  return run('nft', ['-f', '-'], commands);
}

export function failureOf(work: Promise<unknown>): Promise<string | null> {
  return work.then(
    () => null,
    (error: unknown) => messageOf(error).slice(0, 300),
  );
}
