import { join } from 'node:path';
import type { Logger } from 'pino';
import { Child } from '../../../outside/run.ts';

/**
 * Runs `dns-hook` in the data directory. The host's owner installs it. The API cannot name a program, so a token cannot
 * run commands as the agent.
 */
export async function runDnsProgram(
  dir: string,
  args: readonly string[],
  log: Logger,
  signal: AbortSignal,
): Promise<void> {
  const path = join(dir, 'dns-hook');
  // A surviving descendant could add the record after it was cleaned up.
  const hook = new Child(path, args, {
    cwd: dir,
    stdio: ['ignore', 'ignore', 'pipe'],
    isGroup: true,
    signal,
  });
  await hook.ended.catch((cause: unknown) => {
    const { pid, exitCode, signalCode } = hook.process;
    if (pid === undefined)
      throw new Error(`cannot start "${path}". It must be executable and have Unix line endings`, { cause });
    // The output may contain the DNS provider's credentials, so it stays out of the ledger.
    log.warn({ output: hook.stderr }, 'the DNS hook failed');
    throw new Error(`it ended with status ${exitCode ?? signalCode}. Its output is in the agent's log`);
  });
}
