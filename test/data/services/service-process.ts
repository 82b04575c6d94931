import type { DatabaseEngine } from '../../../src/lib/databases/engines.ts';
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { untilStarted } from '../../../agent/peer/starting-file.ts';
import { watchAddress } from '../../../agent/dynos/runtimes/lib/watch-address.ts';
import type { DynoAddress } from '../../../src/interfaces/runtime.ts';
import { freePort } from '../../helpers/free-port.ts';

/** PostgreSQL refuses to run as root, so tests started by root use `nobody`. */
const NOBODY = 65_534;
export const owner = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : {};
const SERVICES = join(import.meta.dirname, '../../../services');
const START_MS = 200_000;

/** Runs a bundled service as a dyno would, in a home folder with `start` and the `data` volume. */
export class ServiceProcess implements AsyncDisposable {
  readonly home: string;
  readonly volume: string;
  readonly port: number;
  password = "it's a \\ secret";
  said = '';
  #child: ChildProcess | null = null;
  readonly #onExit = (): void => this.#kill('SIGKILL');

  private constructor(service: string, port: number) {
    this.home = mkdtempSync(join(tmpdir(), `kith-${service}-`));
    this.volume = join(this.home, 'data');
    this.port = port;
    cpSync(join(SERVICES, service), this.home, { recursive: true });
    chmodSync(join(this.home, 'start'), 0o755);
    if (owner.uid !== undefined) chownSync(this.home, owner.uid, owner.gid);
    this.mount();
    process.once('exit', this.#onExit);
  }

  static async make(service: DatabaseEngine): Promise<ServiceProcess> {
    return new ServiceProcess(service, await freePort());
  }

  /** Mounts a new, empty volume. */
  mount(): void {
    mkdirSync(this.volume);
    if (owner.uid !== undefined) chownSync(this.volume, owner.uid, owner.gid);
  }

  /** Replaces the volume with that of another service. */
  mountThatOf(other: ServiceProcess): void {
    this.unmount();
    symlinkSync(other.volume, this.volume);
    this.password = other.password;
  }

  unmount(): void {
    rmSync(this.volume, { recursive: true });
  }

  start(env: Readonly<Record<string, string>> = {}): ChildProcess {
    this.said = '';
    const child = spawn('./start', [], {
      cwd: this.home,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        // Tests can replace programs through `bin`.
        PATH: `${this.home}/bin:/usr/local/bin:/usr/bin:/bin`,
        HOME: this.home,
        // A killed server's temporary files are removed with its home folder.
        TMPDIR: this.home,
        PORT: String(this.port),
        ADMIN_PASSWORD: this.password,
        KITH_MEMORY_MIB: '512',
        KITH_INTERNAL_HOST: '127.64.0.1',
        ...env,
      },
      ...owner,
    });
    const keep = (data: Buffer): void => void (this.said += data.toString());
    child.stdout.on('data', keep);
    child.stderr.on('data', keep);
    this.#child = child;
    void once(child, 'close').then(() => {
      if (this.#child === child) this.#child = null;
    });
    return child;
  }

  /** Resolves once a dyno would count as up. */
  async opened(): Promise<void> {
    const { host, port } = await new Promise<DynoAddress>((resolve) => {
      watchAddress(['127.0.0.1'], this.port, resolve);
    });
    if (host !== '127.0.0.1' || port !== this.port) throw new Error(`It listens at ${host}:${port}`);
    await untilStarted([this.volume]);
  }

  /** Starts the service, expects it to fail, and returns its output. */
  async failure(): Promise<string> {
    const child = this.start();
    const [status] = (await once(child, 'close', { signal: AbortSignal.timeout(START_MS) })) as [number];
    if (status === 0) throw new Error(`It ended well: ${this.said}`);
    return this.said;
  }

  /** Signals all of its processes, as runtimes do. Returns the exit status, or null if a signal killed it. */
  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<number | null> {
    const child = this.#child;
    if (child === null) return null;
    const ended = once(child, 'close', { signal: AbortSignal.timeout(START_MS) });
    this.#kill(signal);
    const [status] = (await ended) as [number | null];
    return status;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop('SIGKILL');
    process.off('exit', this.#onExit);
    rmSync(this.home, { recursive: true, force: true, maxRetries: 5 });
  }

  #kill(signal: NodeJS.Signals): void {
    const pid = this.#child?.pid;
    if (pid === undefined) return;
    try {
      process.kill(-pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}
