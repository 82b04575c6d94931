import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { readScript } from '../../../../outside/read-script.ts';
import { markedProcesses, signalAll } from '../../../lib/processes/process-tree.ts';

const SWEEP_ROUNDS_MAX = 300;

const SCRIPT = readScript(import.meta.dirname, 'orphan-killer.sh');

/**
 * Dynos without a namespace do not die with the keeper. This starts a shell that waits for the keeper to exit and then
 * kills them. The shell is restarted if it dies first.
 * @param marker `NAME=value`, or a prefix of it, found in the environment of all such dynos
 */
export function startOrphanKiller(marker: string): void {
  const child = spawn('/bin/sh', ['-c', SCRIPT, 'kith-warden', marker], {
    detached: true,
    env: { PATH: '/usr/bin:/bin' },
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  child.stdin.on('error', () => {});
  child.on('error', (error) => console.error('cannot start the orphan killer', error.message));
  child.on('exit', () => setTimeout(startOrphanKiller, 1_000, marker).unref());
  child.unref();
}

/** Kills dynos orphaned by a previous keeper. */
export async function killUnowned(marker: string): Promise<void> {
  for (let round = 0; round < SWEEP_ROUNDS_MAX; round += 1) {
    const found = markedProcesses(marker);
    if (found.length === 0) return;
    signalAll(found, 'SIGKILL');
    await sleep(10);
  }
}
