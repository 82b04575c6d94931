import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { inNetwork } from '../../lib/agent-process.ts';
import { must, run } from '../../lib/kith.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { until } from '../until.ts';
import type { Job, Writer } from './client.ts';
import type { Store } from './sessions.ts';
import { judge, type Ack, type Attempt, type Verdict } from './verdict.ts';

const JOB_MS = 40_000;
const RETRY_MS = 1_000;

/** A database's URL, and the network namespace in which it is valid. */
export type Access = { readonly network: string; readonly url: string };

/** Runs the writers of one database, and remembers what they were told. */
export class Clients implements Disposable {
  readonly #store: Store;
  readonly #running = new DisposableStack();
  readonly #attempts: Attempt[] = [];
  readonly #reported = new Set<Ack>();

  constructor(store: Store) {
    this.#store = store;
  }

  get attempts(): readonly Attempt[] {
    return this.#attempts;
  }

  async prepare(access: Access): Promise<void> {
    await this.#run('prepare', access);
  }

  /** Disposing the result stops these writers. */
  add(network: string, writers: readonly Writer[]): Disposable {
    const [command, ...args] = commandFor(network, { tag: 'write', store: this.#store, writers });
    const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    child.stdin.on('error', () => {});
    createInterface({ input: child.stdout }).on('line', (line) => {
      this.#attempts.push(JSON.parse(line) as Attempt);
    });
    return this.#running.use({ [Symbol.dispose]: () => void child.stdin.end() });
  }

  /** The acknowledged writes that ended after `since`. */
  acks(since = 0): readonly Ack[] {
    return this.#attempts.filter((attempt): attempt is Ack => 'id' in attempt && attempt.endedAt > since);
  }

  /** Waits for a new write by a writer whose name starts with `prefix`. */
  async written(prefix = '', since: number = monotonicMs()): Promise<void> {
    await until(`a write by ${prefix || 'any writer'}`, () => {
      const own = this.#attempts.filter(
        ({ writer, endedAt }) => endedAt > since && writer.startsWith(prefix),
      );
      if (own.some((attempt) => 'id' in attempt && attempt.sentAt > since)) return true;
      throw new Error(own.findLast((attempt) => 'error' in attempt)?.error ?? 'No answer');
    });
  }

  /** Checks all writes so far, except those that an earlier verdict named. */
  async check(access: Access): Promise<Verdict> {
    const acks = this.acks().filter((ack) => !this.#reported.has(ack));
    const verdict = judge(acks, new Set(JSON.parse(await this.#run('read', access)) as string[]));
    for (const ack of [...verdict.lost, ...verdict.rivals]) this.#reported.add(ack);
    return verdict;
  }

  [Symbol.dispose](): void {
    this.#running.dispose();
  }

  #run(tag: 'prepare' | 'read', { network, url }: Access): Promise<string> {
    const [command, ...args] = commandFor(network, { tag, store: this.#store, url });
    const attempt = async (): Promise<string> => must(await run(command, args, { withinMs: JOB_MS })).stdout;
    return until(`a client to ${tag} the database`, attempt, RETRY_MS);
  }
}

function commandFor(network: string, job: Job): [string, ...string[]] {
  return [
    ...inNetwork(network, process.execPath),
    join(import.meta.dirname, 'client.ts'),
    JSON.stringify(job),
  ];
}
