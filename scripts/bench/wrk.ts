import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

export type WrkResult = {
  readonly requests: number;
  /** Connection errors, timeouts and statuses from 400 up. */
  readonly failed: number;
  readonly seconds: number;
  readonly medianUs: number;
  readonly worstUs: number;
};

export type Wrk = {
  readonly port: number;
  signal(signal: 'SIGSTOP' | 'SIGCONT' | 'SIGINT'): void;
  /** Later calls return the same result. */
  stop(): Promise<WrkResult>;
};

const STOP_MS = 30_000;

/** Sends requests to an app until it is stopped. */
export async function startWrk(port: number, app: string, args: readonly string[]): Promise<Wrk> {
  const fixed = ['-t1', '-d5m', '--timeout=30s', '-s', join(import.meta.dirname, 'wrk.lua')];
  const target = ['-H', `Host: ${app}.localhost`, `http://127.0.0.1:${port}/`];
  const child = spawn('stdbuf', ['-oL', 'wrk', ...fixed, ...args, ...target], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let last = '';
  const lines = createInterface(child.stdout).on('line', (line) => (last = line));
  const closed = once(child, 'close');
  // wrk handles SIGINT from its first line on.
  await Promise.race([once(lines, 'line'), closed]);
  const stop = async (): Promise<WrkResult> => {
    child.kill('SIGCONT');
    child.kill('SIGINT');
    // Only the main thread's sleep ends the run, and another thread may take the signal.
    const deadline = performance.now() + STOP_MS;
    using _ = setInterval(() => child.kill(performance.now() < deadline ? 'SIGINT' : 'SIGKILL'), 200);
    await closed;
    if (child.exitCode !== 0) throw new Error(`wrk exited with ${child.exitCode ?? child.signalCode}`);
    return JSON.parse(last) as WrkResult;
  };
  return { port, signal: (signal) => void child.kill(signal), stop };
}
