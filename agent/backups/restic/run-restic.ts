import { spawn } from 'node:child_process';
import { UNRESERVED_SCORE } from '../../../src/limits/out-of-memory.ts';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { PlatformError } from '../../../src/errors.ts';

export type ResticCall = {
  readonly env: Readonly<Record<string, string>>;
  readonly cwd?: string | undefined;
  readonly onLine?: ((line: string) => void) | undefined;
  readonly signal: AbortSignal;
};

/** Another process holds a lock that conflicts with this command. */
export class RepositoryLocked extends PlatformError {}

/** Kills restic once stdin closes, so that it never outlives the agent. */
const GUARDED = `exec 3<&0
(read -r _ <&3; kill -KILL -$$) >/dev/null 2>&1 &
echo ${UNRESERVED_SCORE} 2>/dev/null >/proc/self/oom_score_adj
exec nice restic "$@" </dev/null 3<&-`;
const SAID_LENGTH_MAX = 4_000;
const SHOWN_LENGTH_MAX = 500;

/** Rejects unless restic did all of its work. A backup that could not read a file fails too. */
export async function runRestic(
  args: readonly string[],
  { env, cwd, onLine, signal }: ResticCall,
): Promise<void> {
  signal.throwIfAborted();
  const child = spawn('/bin/sh', ['-c', GUARDED, 'kith-restic', ...args], {
    cwd,
    detached: true,
    env: { PATH: process.env['PATH'], ...env },
  });
  let said = '';
  child.stderr.on('data', (data: Buffer) => (said = (said + String(data)).slice(-SAID_LENGTH_MAX)));
  createInterface(child.stdout).on('line', (line) => onLine?.(line));
  const kill = (): void => void child.kill('SIGKILL');
  signal.addEventListener('abort', kill);
  await once(child, 'close').finally(() => signal.removeEventListener('abort', kill));
  signal.throwIfAborted();
  // Old versions end a restore with status 0 although files failed.
  if (child.exitCode === 0 && !said.includes('ignoring error for')) return;
  if (said.includes('already locked'))
    throw new RepositoryLocked('conflict', 'Another restic process has locked the repository', {
      hint: 'The lock of a dead process expires after 30 minutes',
    });
  const reason = said
    .replaceAll(/rest:http\S+/g, 'the repository')
    .replaceAll(/\s+/g, ' ')
    .trim();
  throw new PlatformError(
    'unavailable',
    `restic ${args[0]} failed: ${reason.slice(0, SHOWN_LENGTH_MAX) || `it ended with ${child.signalCode ?? child.exitCode}`}`,
  );
}
