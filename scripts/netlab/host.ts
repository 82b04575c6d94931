import { join } from 'node:path';
import { AgentProcess, WITHOUT_DOCKER } from '../lib/agent-process.ts';
import { builtLauncher } from '../lib/built-kith.ts';
import { hostProcesses, killHost } from '../lib/host-processes.ts';
import { kith, must } from '../lib/kith.ts';
import { askApi } from '../lib/peer-api.ts';
import { LabCgroups } from './cgroups.ts';
import { LabDisk } from './disk.ts';
import { LabEngine } from './engine.ts';
import { dynoOf, partOf, type HostPart } from './process-parts.ts';

const PORTS = ['--host', '::', '--http', '8001', '--api', '5001', '--mesh', '6001'];

/** One host of the lab: a network namespace, a disk with the data directory, and the processes of one peer. */
export class LabHost {
  readonly index: number;
  readonly name: string;
  readonly dir: string;
  readonly network: string;
  readonly disk: LabDisk;
  /** The host runs in them if they were created before its start. An Engine does not. */
  readonly cgroups: LabCgroups;
  /** Null under the process runtime. */
  readonly engine: LabEngine | null;
  /** The running agent started from an old backup. */
  isRestored = false;
  /** A round may still be running after Ctrl-C, and its agent would outlast the lab. */
  #isRetired = false;
  readonly #env: Readonly<Record<string, string>>;
  #agent: AgentProcess | null = null;

  constructor(
    index: number,
    root: string,
    network: string,
    env: Readonly<Record<string, string>> = {},
    hasDocker: boolean = false,
  ) {
    this.#env = env;
    this.index = index;
    this.name = `host${index + 1}`;
    this.dir = join(root, this.name);
    this.network = network;
    this.disk = new LabDisk(this.dir);
    this.cgroups = new LabCgroups(this.dir);
    this.engine = hasDocker ? new LabEngine(join(root, `docker${index + 1}`), network) : null;
  }

  /** Starts the agent and waits until it is ready. */
  async start(args: readonly string[] = [], env: Readonly<Record<string, string>> = {}): Promise<void> {
    if (this.#isRetired) throw new Error(`Cannot start ${this.name}: the lab has ended`);
    this.isRestored = false;
    const { engine, cgroups } = this;
    await engine?.boot();
    const runtime = engine ? { KITH_RUNTIME: 'docker', DOCKER_HOST: engine.host } : WITHOUT_DOCKER;
    this.#agent = await AgentProcess.start({
      dir: this.dir,
      name: this.name,
      network: this.network,
      args: [...PORTS, ...args],
      env: { ...runtime, ...this.#env, ...env },
      program:
        engine?.launcher ??
        (cgroups.exist ? cgroups.launcher('kith-peer', builtLauncher()) : builtLauncher()),
    });
  }

  /** The peer id, or an empty string before the first start. */
  get peer(): string {
    return this.#agent?.ready.peer ?? '';
  }

  get hasAgent(): boolean {
    return this.#agent?.child.exitCode === null && this.#agent.child.signalCode === null;
  }

  /** The pids of the agent, its helpers and its dynos. */
  get processes(): readonly number[] {
    return [...hostProcesses(this.dir), ...(this.engine?.processes ?? [])];
  }

  /** Kills all of the host's processes at once. The page cache survives, unlike with `Lab.cutPower`. */
  powerOff(): void {
    this.disk.thaw();
    killHost(this.dir);
    this.engine?.powerOff();
  }

  /** Turns the host off for good. */
  retire(): void {
    this.#isRetired = true;
    this.powerOff();
  }

  /** Sends a signal to the agent, router or keeper, or by default to all of the host's processes. */
  signal(signal: NodeJS.Signals, part: HostPart | null = null): void {
    const pids = hostProcesses(this.dir).filter((pid) => part === null || partOf(pid) === part);
    if (pids.length === 0) throw new Error(`Found no ${part ?? 'process'} on ${this.name} for ${signal}`);
    for (const pid of pids) signalIfRunning(pid, signal);
  }

  /** Sends a signal to the app's dynos on this host. */
  signalDynos(signal: NodeJS.Signals, app: string): void {
    for (const pid of hostProcesses(this.dir)) if (dynoOf(pid, app) !== null) signalIfRunning(pid, signal);
  }

  /** Signals the agent and waits for it to exit. */
  async endAgent(signal: NodeJS.Signals): Promise<void> {
    this.#agent?.signalAgent(signal);
    await this.#agent?.exited();
  }

  /** Names the app's dynos on this host, according to the process table rather than the peer. */
  dynos(app: string): readonly string[] {
    return this.processes.flatMap((pid) => dynoOf(pid, app) ?? []);
  }

  async api<T>(method: string, path: string, body?: unknown, withinMs?: number): Promise<T> {
    return (await askApi(this, method, path, body, {}, withinMs)) as T;
  }

  async kith(...args: readonly string[]): Promise<string> {
    return must(await kith(this.dir, args, { program: builtLauncher() })).stdout.trim();
  }
}

export function signalIfRunning(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
