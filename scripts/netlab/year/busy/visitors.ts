import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { inNetwork } from '../../../lib/agent-process.ts';
import type { Visit } from './verdict.ts';
import type { Tour } from './visit.ts';

/** Runs `visit.ts` in a network namespace. */
export class Visitors implements AsyncDisposable {
  readonly visits: Visit[] = [];
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;

  constructor(network: string, tour: Tour) {
    const [command, ...front] = inNetwork(network, process.execPath);
    const args = [...front, join(import.meta.dirname, 'visit.ts'), JSON.stringify(tour)];
    const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    child.stdin.on('error', () => {});
    createInterface({ input: child.stdout }).on('line', (line) =>
      this.visits.push(JSON.parse(line) as Visit),
    );
    this.#child = child;
    this.#closed = once(child, 'close');
  }

  of(writer: string): readonly Visit[] {
    return this.visits.filter((visit) => visit.writer === writer);
  }

  /** Sends no more requests, and resolves when the open ones have ended. */
  async stop(): Promise<void> {
    this.#child.stdin?.end();
    await this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
