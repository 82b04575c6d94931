import { readFileSync } from 'node:fs';
import { AgentProcess, type AgentOptions } from '../../scripts/lib/agent-process.ts';
import { appRequest, type AppAnswer } from '../../scripts/lib/app-request.ts';
import { killHost } from '../../scripts/lib/host-processes.ts';
import { kith, must, type Ran } from '../../scripts/lib/kith.ts';
import type { DynoResource } from '../../src/api/dynos/dyno.ts';
import type { PeerResource } from '../../src/api/hosts/peer.ts';

/** What a host has installed: a launcher for the agent and the CLI, and the agent's environment. */
export type Installation = Pick<AgentOptions, 'program' | 'env'>;

/** Cluster behaviour does not depend on the runtime, and Docker has separate tests. */
const FOR_TESTS: Installation = { env: { KITH_RUNTIME: 'process' } };

/** A peer in a test cluster. It keeps its name and data directory across agent restarts. */
export class Peer {
  readonly name: string;
  readonly dir: string;
  readonly #env: Readonly<Record<string, string>>;
  readonly #installation: Installation;
  #agent: AgentProcess | null = null;

  /** @param env environment variables for the agent */
  constructor(
    dir: string,
    name: string,
    env: Readonly<Record<string, string>> = {},
    installation = FOR_TESTS,
  ) {
    this.dir = dir;
    this.name = name;
    this.#installation = installation;
    this.#env = { ...installation.env, ...env };
  }

  /** Starts or restarts the agent. */
  async start(options: Pick<AgentOptions, 'args' | 'env' | 'program'> = {}): Promise<void> {
    this.#agent = await AgentProcess.start({
      dir: this.dir,
      name: this.name,
      ...this.#installation,
      ...options,
      env: { ...this.#env, ...options.env },
    });
  }

  /** The current or most recent agent process. */
  get agent(): AgentProcess {
    if (this.#agent === null) throw new Error(`"${this.name}" was never started`);
    return this.#agent;
  }

  get id(): string {
    return this.agent.ready.peer;
  }

  get api(): string {
    return this.agent.ready.api;
  }

  get token(): string {
    return readFileSync(this.agent.token, 'utf8').trim();
  }

  /** Runs the CLI against this peer's Unix socket, and throws on failure. @returns stdout */
  async kith(args: readonly string[], options: Parameters<typeof kith>[2] = {}): Promise<string> {
    return must(await this.tryKith(args, options)).stdout;
  }

  /**
   * Runs the CLI without throwing on failure. `cwd` defaults to `/`, because the CLI adds git remotes in a checkout.
   */
  tryKith(args: readonly string[], options: Parameters<typeof kith>[2] = {}): Promise<Ran> {
    return kith(this.dir, args, { cwd: '/', withinMs: 240_000, ...this.#installation, ...options });
  }

  async json<T>(args: readonly string[], options: Parameters<typeof kith>[2] = {}): Promise<T> {
    return JSON.parse(await this.kith([...args, '--json'], options)) as T;
  }

  /** Calls the API with the peer's token. Faster than the CLI for polling. */
  async call<T>(path: string, init: RequestInit = {}): Promise<T> {
    const response = await fetch(`${this.api}${path}`, {
      ...init,
      headers: {
        authorization: `Bearer ${this.token}`,
        'content-type': 'application/json',
        // The agent could close a keep-alive connection just as it is reused.
        connection: 'close',
      },
      signal: init.signal ?? AbortSignal.timeout(60_000),
    });
    const text = await response.text();
    if (!response.ok)
      throw new Error(`"${this.name}" answered ${response.status} to ${path}: ${text.slice(0, 300)}`);
    return JSON.parse(text) as T;
  }

  peers(): Promise<readonly PeerResource[]> {
    return this.call('/kith/peers');
  }

  dynos(app: string): Promise<readonly DynoResource[]> {
    return this.call(`/apps/${app}/dynos`);
  }

  /** One request through this peer's router. */
  request(app: string, path = '/'): Promise<AppAnswer> {
    return appRequest(this.agent.ready.http, app, path);
  }

  /** Simulates a power cut. Use `killWithContainers` if the dynos run in Docker. */
  kill(): void {
    killHost(this.dir);
  }

  /** Simulates a power cut that also kills the peer's containers. */
  async killWithContainers(): Promise<void> {
    await this.agent.killHost();
  }

  async stop(): Promise<void> {
    await this.#agent?.stop();
  }

  /** The last lines that its agent logged. */
  logTail(lines = 40): string {
    try {
      return readFileSync(`${this.dir}.log`, 'utf8').trimEnd().split('\n').slice(-lines).join('\n');
    } catch {
      return '(no log)';
    }
  }
}
