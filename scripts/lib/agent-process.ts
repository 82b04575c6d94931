import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import type { Ready } from '../../agent/agent.ts';
import { builtLauncher } from './built-kith.ts';
import { killContainers, removeFromEngine } from './host-containers.ts';
import { killHost, killHostAsync } from './host-processes.ts';

const LOOPBACK = ['--host', '127.0.0.1', '--http', '0', '--api', '0', '--mesh', '0'];
export const ROOT = join(import.meta.dirname, '..', '..');
/** The launcher for CLI commands. Set KITH_PROGRAM to use an installed Kith instead of this checkout. */
export const KITH = process.env['KITH_PROGRAM'] ?? join(ROOT, 'cli', 'kith');
/** The environment of a host without Docker. Its agent finds that out by itself, and runs dynos as processes. */
export const WITHOUT_DOCKER = { DOCKER_HOST: 'unix:///nonexistent/docker.sock' } as const;
const READY_MS = 120_000;
const STOP_MS = 90_000;
const LOG_END_LENGTH = 600;

export type AgentOptions = {
  readonly dir: string;
  readonly name: string;
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The network namespace to run in. Defaults to the current one. */
  readonly network?: string;
  /** How long the start may take. */
  readonly readyMs?: number;
  /** A launcher to use instead of `agentLauncher()`. */
  readonly program?: string;
};

/** Agents run the build that users get. Under vitest, `test/cluster/bundle-agent.ts` has prepared it. */
export function agentLauncher(): string {
  return process.env['KITH_PROGRAM'] ?? process.env['KITH_TEST_AGENT'] ?? builtLauncher();
}

/** The command that runs a program in a network namespace. nsenter execs the program, so the pid stays the same. */
export function inNetwork(network: string, program: string): [string, ...string[]] {
  return ['nsenter', `--net=/run/netns/${network}`, program];
}

/** An agent process on loopback, started with `kith agent` as a user would start it. */
export class AgentProcess {
  readonly dir: string;
  readonly name: string;
  ready: Ready;
  readonly child: ChildProcess;
  readonly #lines: Interface;

  private constructor(options: AgentOptions, ready: Ready, child: ChildProcess, lines: Interface) {
    this.#lines = lines;
    this.dir = options.dir;
    this.name = options.name;
    this.ready = ready;
    this.child = child;
  }

  /** Resolves when the agent reports that it is ready. Its log goes to DIR.log. */
  static async start(options: AgentOptions): Promise<AgentProcess> {
    const { dir, name, args = [], env = {}, network, program = agentLauncher() } = options;
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    const log = openSync(`${dir}.log`, 'a');
    const [command, ...front] = network === undefined ? [program] : inNetwork(network, program);
    const child = spawn(
      command,
      [...front, 'agent', ...withLastValues(['--data', dir, '--name', name, ...LOOPBACK, ...args])],
      {
        stdio: ['ignore', 'pipe', log],
        // These clusters are short-lived, so a newer Node is not worth its download.
        env: { KITH_NODE_UPDATES: 'off', ...process.env, ...env },
        detached: true,
      },
    );
    closeSync(log);
    const lines = createInterface({ input: child.stdout as NodeJS.ReadableStream });
    const timeout = AbortSignal.timeout(options.readyMs ?? READY_MS);
    const failed = once(child, 'exit', { signal: timeout }).then(([status]) => {
      const end = readFileSync(`${dir}.log`, 'utf8').slice(-LOG_END_LENGTH);
      throw new Error(
        `Agent "${name}" exited with status ${status} before it was ready. ${dir}.log ends with:\n${end}`,
      );
    });
    const ready = Promise.race([once(lines, 'line', { signal: timeout }), failed]);
    const [line] = (await ready.catch((error: unknown) => {
      killHost(dir);
      throw error;
    })) as [string];
    // The agent is ready, so a later exit or timeout is not a startup failure.
    failed.catch(() => undefined);
    return new AgentProcess(options, JSON.parse(line) as Ready, child, lines);
  }

  /** Keeps `ready` current when the agent restarts by itself, as it does to switch to containers. */
  followRestarts(): void {
    this.#lines.on('line', (line) => (this.ready = JSON.parse(line) as Ready));
  }

  get token(): string {
    return join(this.dir, 'token');
  }

  /** Simulates a host crash: kills the agent, router, keeper and dynos. Containers take a moment longer to die. */
  async killHost(): Promise<void> {
    await killHostAsync(this.dir);
    if (this.ready.runtime === 'docker') await killContainers(this.dir);
  }

  /** Signals only the agent, not its router or dynos. The launcher execs the agent, so the child is the agent. */
  signalAgent(signal: NodeJS.Signals): void {
    if (this.child.exitCode === null && this.child.signalCode === null) this.child.kill(signal);
  }

  async exited(): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return;
    await once(this.child, 'exit', { signal: AbortSignal.timeout(STOP_MS) });
  }

  /** Stops the agent with SIGTERM, then kills any remaining processes and removes its Docker resources. */
  async stop(): Promise<void> {
    this.signalAgent('SIGTERM');
    try {
      await this.exited();
    } finally {
      killHost(this.dir);
      if (this.ready.runtime === 'docker') await removeFromEngine(this.dir);
    }
  }
}

/** Lets a later flag replace an earlier one, because the agent rejects two values. */
function withLastValues(words: readonly string[]): readonly string[] {
  const flags = new Map<string, string[]>();
  let current: string[] = [];
  for (const word of words) {
    if (word.startsWith('--')) {
      current = [];
      flags.set(word.replace(/=.*/s, ''), current);
    }
    current.push(word);
  }
  return [...flags.values()].flat();
}
