import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { AgentProcess } from '../lib/agent-process.ts';
import { kith, must } from '../lib/kith.ts';
import { askApi } from '../lib/peer-api.ts';

const READY_MS = 120_000;
const LOOK_MS = 100;
const DYING_SIGNALS = ['SIGINT', 'SIGTERM'] as const;

export type BenchRuntime = 'process' | 'docker';

/** A cluster of real agents on loopback. Disposing it kills the agents and removes their files. */
export class BenchCluster implements AsyncDisposable {
  readonly dir: string;
  readonly #env: Readonly<Record<string, string>>;
  readonly #agents: AgentProcess[] = [];
  readonly #onSignal = (): void => {
    void Promise.allSettled(this.#agents.map((agent) => agent.stop())).then(() => process.exit(1));
  };

  private constructor(dir: string, env: Readonly<Record<string, string>>) {
    this.dir = dir;
    this.#env = env;
    for (const signal of DYING_SIGNALS) process.on(signal, this.#onSignal);
  }

  /** @param peers their names, or how many */
  static async start(
    peers: number | readonly string[],
    runtime: BenchRuntime = 'process',
    env: Readonly<Record<string, string>> = {},
  ): Promise<BenchCluster> {
    const cluster = new BenchCluster(mkdtempSync(join(tmpdir(), 'kith-bench-')), {
      ...env,
      KITH_RUNTIME: runtime,
    });
    try {
      const names =
        typeof peers === 'number' ? Array.from({ length: peers }, (_, at) => `p${at + 1}`) : peers;
      for (const name of names) await cluster.#add(name);
      await cluster.#met();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  get agents(): readonly AgentProcess[] {
    return this.#agents;
  }

  async grow(size: number): Promise<void> {
    while (this.#agents.length < size) await this.#add(`p${this.#agents.length + 1}`);
    await this.#met();
  }

  /** Restarts a killed peer with its old data directory. */
  async restart(agent: AgentProcess, readyMs: number = READY_MS): Promise<AgentProcess> {
    const again = await AgentProcess.start({
      dir: agent.dir,
      name: agent.name,
      readyMs,
      env: this.#env,
    });
    this.#agents[this.#agents.indexOf(agent)] = again;
    return again;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const signal of DYING_SIGNALS) process.off(signal, this.#onSignal);
    await Promise.all(this.#agents.map((agent) => agent.killHost()));
    await Promise.all(this.#agents.map((agent) => agent.stop()));
    rmSync(this.dir, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 });
  }

  async #add(name: string): Promise<void> {
    const [first] = this.#agents;
    const args =
      first === undefined
        ? []
        : [
            '--join',
            must(await kith(first.dir, ['invite']))
              .stdout.trim()
              .split('\n')
              .at(-1) ?? '',
          ];
    this.#agents.push(
      await AgentProcess.start({
        dir: join(this.dir, name),
        name,
        args,
        env: this.#env,
      }),
    );
  }

  /** Waits until every peer sees all others as alive. */
  async #met(): Promise<void> {
    await waitFor('the peers to see each other', READY_MS, LOOK_MS, async () => {
      for (const agent of this.#agents) {
        const peers = (await askApi(agent, 'GET', '/kith/peers')) as { state: string }[];
        if (peers.filter(({ state }) => state === 'alive').length < this.#agents.length) return false;
      }
      return true;
    });
  }
}

/** Polls until `isTrue` returns true, and throws on timeout. Before the deadline, errors count as false. */
export async function waitFor(
  what: string,
  withinMs: number,
  everyMs: number,
  isTrue: () => Promise<boolean>,
): Promise<void> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    try {
      if (await isTrue()) return;
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
    if (performance.now() > deadline)
      throw new Error(`Timed out after ${withinMs / 1_000} s waiting for ${what}`);
    await sleep(everyMs);
  }
}
