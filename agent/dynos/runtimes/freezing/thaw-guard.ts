import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readScript } from '../../../../outside/read-script.ts';

const SCRIPT = readScript(import.meta.dirname, 'thaw-guard.sh');
const START_MS_MAX = 10_000;

/** A process that ends a pause if the agent does not. */
export type ThawGuard = {
  readonly undoWith: (command: string) => void;
  /** Makes the guard thaw now, and exit. */
  trigger(): void;
  dismiss(): void;
};

export async function startThawGuard(limitMs: number): Promise<ThawGuard> {
  const seconds = (Math.max(limitMs, 1) / 1000).toFixed(3);
  // Bash would read ~/.bashrc, because its input is a socket.
  const child = spawn('/bin/bash', ['--norc', '-c', SCRIPT, 'kith-thaw', seconds], {
    detached: true,
    env: {},
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  await once(child, 'spawn');
  child.stdin.on('error', () => {});
  try {
    await once(child.stdout, 'data', { signal: AbortSignal.timeout(START_MS_MAX) });
  } catch (error) {
    child.kill('SIGKILL');
    throw error;
  }
  return {
    undoWith: (command) => void child.stdin.write(`${command}\n`),
    trigger: () => void child.stdin.end(),
    dismiss: () => void child.kill('SIGKILL'),
  };
}
