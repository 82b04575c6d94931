import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { readScript } from '../../../outside/read-script.ts';
import { KITH, type AgentProcess } from '../../lib/agent-process.ts';
import { appRequest } from '../../lib/app-request.ts';
import { waitFor } from '../cluster.ts';

const WAIT_MS = 120_000;

const SERVER = readScript(import.meta.dirname, 'log-flood-app.py');

/** `GET /RATE/COUNT` writes COUNT lines of 100 bytes, RATE a second, and then `over`. */
export const FLOOD_FILES: Readonly<Record<string, string>> = {
  Procfile: 'web: exec python3 -S server.py\n',
  'server.py': SERVER,
};

/** A running `kith logs --tail` that counts the flood's lines and those reported as lost. */
export class CountingTail implements Disposable {
  received = 0;
  reported = 0;
  readonly #app: string;
  readonly #stop: () => void;
  #hasBacklog = false;
  #overAt: number | null = null;

  private constructor(agent: AgentProcess, app: string) {
    const env = { ...process.env, KITH_HOST: `unix:${join(agent.dir, 'kith.sock')}` };
    const child = spawn(KITH, ['logs', '--tail', '-n', '1', '-a', app], {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.#app = app;
    this.#stop = () => void child.kill();
    process.once('exit', this.#stop);
    createInterface(child.stdout).on('line', (line) => this.#count(line));
  }

  static async open(agent: AgentProcess, app: string): Promise<CountingTail> {
    const tail = new CountingTail(agent, app);
    await waitFor('the tail to start', WAIT_MS, 20, async () => tail.#hasBacklog);
    return tail;
  }

  /** @returns the ms from the request until the tail printed the last line */
  async flood(host: AgentProcess, rate: number, count: number): Promise<number> {
    this.received = 0;
    this.reported = 0;
    this.#overAt = null;
    const began = performance.now();
    await appRequest(host.ready.http, this.#app, `/${rate}/${count}`);
    await waitFor('the end of the flood', WAIT_MS, 20, async () => this.#overAt !== null);
    return (this.#overAt ?? NaN) - began;
  }

  [Symbol.dispose](): void {
    this.#stop();
  }

  #count(line: string): void {
    this.#hasBacklog = true;
    if (line.endsWith('xxx')) this.received += 1;
    else if (line.endsWith(': over')) this.#overAt = performance.now();
    else this.reported += Number(/Error L11 .* dropped (\d+) messages/.exec(line)?.[1] ?? 0);
  }
}
