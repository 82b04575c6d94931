import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll } from 'vitest';
import { eventually } from '../helpers/eventually.ts';
import { Peer, type Installation } from './peer.ts';

const NAMES = ['ash', 'birch', 'cedar', 'dogwood', 'elm', 'fir'] as const;
/** Generous, because real processes share a busy host. The timeout should catch hangs, not slowness. */
export const WAIT_MS = 90_000;
/** Options for `expect.poll`, which waits only a second by default. */
export const SOON = { timeout: WAIT_MS };
export const START_MS = 300_000;

/** For a file that deploys often, and does not test the ten seconds until a release is live. */
export const QUICK_RELEASES = { KITH_STEADY_SECONDS: '0' } as const;
/** For a file that needs data without the copies, failover and backups that a new cluster adds by itself. */
export const NO_POLICY = { KITH_PROTECTION: 'off' } as const;

/** A cluster of real agents on loopback, with all their files under one folder. */
export class Cluster {
  readonly dir: string;
  readonly peers: readonly Peer[];
  readonly #strangers: Peer[] = [];
  readonly #onExit: () => void;
  readonly #installation: Installation | undefined;
  #keepsFiles = false;

  /** @param env environment variables for all agents */
  constructor(count: number, env: Readonly<Record<string, string>> = {}, installation?: Installation) {
    this.#installation = installation;
    this.dir = mkdtempSync(join(tmpdir(), 'kith-cluster-'));
    this.peers = NAMES.slice(0, count).map((name) => new Peer(join(this.dir, name), name, env, installation));
    // Kill the agents even if the test run exits early.
    this.#onExit = () => this.killAll();
    process.once('exit', this.#onExit);
  }

  /** The first peer founds the cluster and the others join in parallel. */
  async start(): Promise<void> {
    const [first, ...others] = this.peers;
    if (first === undefined) throw new Error('The cluster has no peers');
    await first.start();
    const invite = { method: 'POST', body: JSON.stringify({ ttl_seconds: 3_600 }) };
    const joining = others.map(async (other) => {
      const { token } = await first.call<{ token: string }>('/kith/invites', invite);
      await other.start({ args: ['--join', token] });
    });
    // Wait for all of them, so that none is still starting when a failure tears down the cluster.
    for (const joined of await Promise.allSettled(joining))
      if (joined.status === 'rejected') throw joined.reason;
  }

  peer(name: (typeof NAMES)[number]): Peer {
    const found = this.peers.find((peer) => peer.name === name);
    if (found === undefined) throw new Error(`No peer "${name}" in this cluster`);
    return found;
  }

  /** Creates an extra peer that is neither started nor joined. It is cleaned up with the cluster. */
  stranger(name: string, env: Readonly<Record<string, string>> = {}): Peer {
    const peer = new Peer(join(this.dir, name), name, env, this.#installation);
    this.#strangers.push(peer);
    return peer;
  }

  /**
   * Waits until each of `peers` sees exactly `peers` as alive: after a failure, a stall or a split.
   * A start or a join needs no wait, unless the agent is of an older version.
   */
  async allAlive(peers: readonly Peer[] = this.peers): Promise<void> {
    const expected = peers.map(({ id }) => id).toSorted();
    for (const peer of peers) {
      await eventually(
        async () => {
          const alive = (await peer.peers())
            .filter(({ state, version }) => state === 'alive' && version !== null)
            .map(({ id }) => id);
          if (JSON.stringify(alive.toSorted()) === JSON.stringify(expected)) return true;
          throw new Error(`"${peer.name}" sees ${alive.length} alive, not ${expected.length}`);
        },
        { withinMs: WAIT_MS, everyMs: 100 },
      );
    }
  }

  /** Prints the end of each agent's log, and keeps the data directories for debugging. */
  reportFailure(what: string): void {
    this.#keepsFiles = true;
    for (const peer of this.#all()) {
      process.stderr.write(
        `\n--- "${peer.name}" when "${what}" failed (${peer.dir}.log)\n${peer.logTail()}\n`,
      );
    }
  }

  killAll(): void {
    for (const peer of this.#all()) peer.kill();
  }

  #all(): readonly Peer[] {
    return [...this.peers, ...this.#strangers];
  }

  /** Kills all hosts at once, because tests need no graceful handover. */
  [Symbol.dispose](): void {
    process.off('exit', this.#onExit);
    this.killAll();
    if (!this.#keepsFiles) rmSync(this.dir, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Starts `count` peers and waits until they see each other. */
export async function startCluster(
  count: number,
  env: Readonly<Record<string, string>> = {},
): Promise<Cluster> {
  const cluster = new Cluster(count, env);
  try {
    await cluster.start();
    return cluster;
  } catch (error) {
    cluster.reportFailure('starting the cluster');
    cluster[Symbol.dispose]();
    throw error;
  }
}

/** Shares one cluster among all tests in a file. Call it at the top level. See also `useSharedCluster`. */
export function useCluster(
  count: number,
  env: Readonly<Record<string, string>> = {},
  installation?: Installation,
): Cluster {
  const cluster = new Cluster(count, env, installation);
  beforeAll(() => startForTests(cluster), START_MS);
  reportFailures(cluster);
  afterAll(() => cluster[Symbol.dispose]());
  return cluster;
}

/** Starts the cluster and lets it reach the tests' receivers and servers, which listen on loopback. */
export async function startForTests(cluster: Cluster): Promise<void> {
  try {
    await cluster.start();
    const body = JSON.stringify({ network: '127.0.0.1', allowed: true });
    await cluster.peer('ash').call('/kith/networks', { method: 'PUT', body });
  } catch (error) {
    cluster.reportFailure('starting the cluster');
    throw error;
  }
}

/** Prints the agents' logs after each test of this file that fails. */
export function reportFailures(cluster: Cluster): void {
  afterEach(({ task }) => {
    if (task.result?.state === 'fail') cluster.reportFailure(task.name);
  });
}

/** Creates an invite token that admits one peer. */
export async function inviteOf(peer: Peer, ...flags: readonly string[]): Promise<string> {
  return (await peer.kith(['invite', ...flags])).trim().split('\n').at(-1) ?? '';
}
