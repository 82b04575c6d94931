import { spawn } from 'node:child_process';
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readScript } from '../../outside/read-script.ts';
import { DEFAULT_STACK } from '../../src/stacks.ts';
import { inNetwork } from '../lib/agent-process.ts';
import { builtLauncher } from '../lib/built-kith.ts';
import { setUpEngine, type EngineKind } from '../lib/current-engine.ts';
import { hostProcesses, killHost } from '../lib/host-processes.ts';
import { must, run } from '../lib/kith.ts';
import { until } from './until.ts';

const LOAD_MS = 1_800_000;
const BOOT = readScript(import.meta.dirname, 'engine.sh');

/** The Docker Engine of one lab host. It shares a mount namespace with the host's agent, which ends with a power cut. */
export class LabEngine {
  readonly host: string;
  /** Starts Kith in the Engine's mount namespace. */
  readonly launcher: string;
  readonly dir: string;
  readonly #network: string;
  readonly #cgroup: string;
  /** A tar of a root file system, to use instead of the real host's stack. */
  stackFile: string | null = null;
  /** False leaves it to Kith to bring a stack. */
  hasStack = true;
  /** Set this before the first boot. */
  kind: EngineKind = 'installed';
  /** What `launcher` runs, if not the build that users get. */
  program: string | null = null;
  #mounts: string | null = null;

  constructor(dir: string, network: string) {
    this.host = `unix://${dir}/run/docker.sock`;
    this.launcher = join(dir, 'kith');
    this.dir = dir;
    this.#network = network;
    this.#cgroup = `${basename(dirname(dir))}-${basename(dir)}`;
  }

  /** The option for `nsenter`. */
  get mounts(): string {
    if (this.#mounts === null) throw new Error('The host is off');
    return this.#mounts;
  }

  get processes(): readonly number[] {
    return hostProcesses(this.dir);
  }

  /** Does nothing if the Engine runs. The stack comes from the real host's Engine. */
  async boot(): Promise<void> {
    if (this.#mounts !== null) return;
    rmSync(join(this.dir, 'run'), { recursive: true, force: true });
    mkdirSync(join(this.dir, 'run'), { recursive: true });
    const [command, ...front] = inNetwork(this.#network, 'unshare');
    const { prefix, dockerdFlags } = await setUpEngine(this.kind);
    const boot = ['sh', '-c', BOOT, this.dir, this.#cgroup, ...dockerdFlags];
    const child = spawn(command, [...front, '--mount', ...prefix, ...boot], {
      stdio: 'ignore',
      // Linux shares the CPU by session, so an Engine needs one, as an agent has.
      detached: true,
    });
    this.#mounts = `--mount=/proc/${child.pid}/ns/mnt`;
    writeFileSync(
      this.launcher,
      `#!/bin/sh\nexec nsenter ${this.#mounts} '${this.program ?? builtLauncher()}' "$@"\n`,
      {
        mode: 0o755,
      },
    );
    await until('the Docker Engine', () => this.docker('version'), 500);
    if (!this.hasStack) return;
    const source =
      this.stackFile === null ? 'docker save "$1" | docker -H "$0" load' : 'docker -H "$0" import "$2" "$1"';
    const load = [
      '-c',
      `docker -H "$0" inspect "$1" || ${source}`,
      this.host,
      DEFAULT_STACK.image,
      this.stackFile ?? '',
    ];
    must(await run('sh', load, { withinMs: LOAD_MS }));
  }

  async docker(...args: readonly string[]): Promise<string> {
    return must(await run('docker', ['-H', this.host, ...args])).stdout.trim();
  }

  /** Runs a program, such as `mount`, that only this host should notice. */
  async inside(...command: readonly string[]): Promise<void> {
    must(await run('nsenter', [this.mounts, ...command]));
  }

  powerOff(): void {
    this.#mounts = null;
    // With cgroup v1, a paused process cannot die.
    for (const file of globSync(`/sys/fs/cgroup/freezer/${this.#cgroup}/*/freezer.state`)) {
      try {
        writeFileSync(file, 'THAWED');
      } catch (error) {
        // The container has ended meanwhile.
        if (!['ENOENT', 'ENODEV'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
      }
    }
    killHost(this.dir);
  }

  async removeCgroups(): Promise<void> {
    const folders = globSync(`/sys/fs/cgroup/{,*/}${this.#cgroup}`);
    if (folders.length > 0) await run('find', [...folders, '-type', 'd', '-delete']);
  }
}
