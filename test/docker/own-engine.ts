import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { mkdir, readdir, readFile, readlink, stat, truncate, writeFile } from 'node:fs/promises';
import { connect, type Server } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';
import { setUpEngine, type EngineKind } from '../../scripts/lib/current-engine.ts';
import { eventually } from '../helpers/eventually.ts';
import { TINY_STACK } from './tiny-stack.ts';

const run = promisify(execFile);
const IMAGE = 'kith/stack:tiny';

/**
 * A dedicated disk for the Engine's images and containers. The Engine can limit disk usage on btrfs, but not on tmpfs,
 * or on XFS without project quotas, as mounted here.
 */
export type OwnDisk = { readonly type: 'tmpfs' | 'btrfs' | 'xfs'; readonly mib: number };

/**
 * A private Docker Engine that tests can kill and restart. It has its own files, sockets, and network and mount
 * namespaces, so it never touches the rules or bridges of the host's Engine and leaves no mounts behind.
 */
export class OwnEngine implements AsyncDisposable {
  readonly host: string;
  readonly image = IMAGE;
  readonly #dir: string;
  readonly #holder: ChildProcess;
  readonly #disk: OwnDisk | null;
  readonly #flags: readonly string[];
  #containerd: ChildProcess | null = null;
  #daemon: ChildProcess | null = null;

  private constructor(dir: string, holder: ChildProcess, disk: OwnDisk | null, flags: readonly string[]) {
    this.#flags = flags;
    this.#dir = dir;
    this.#disk = disk;
    this.#holder = holder;
    this.host = `unix://${dir}/docker.sock`;
  }

  /**
   * @param dir directory for all of the Engine's files
   * @param disk null to use the host's disk, as a current Engine must
   */
  static async start(
    dir: string,
    disk: OwnDisk | null = null,
    kind: EngineKind = 'installed',
  ): Promise<OwnEngine> {
    await mkdir(dir, { recursive: true });
    const { prefix, dockerdFlags } = await setUpEngine(kind);
    const holder = await holdNamespaces(prefix);
    const engine = new OwnEngine(dir, holder, disk, dockerdFlags);
    try {
      await engine.#inside('ip', ['link', 'set', 'lo', 'up']);
      if (disk !== null) await engine.#mount(disk);
      await engine.#startContainerd();
      await engine.startDaemon();
      await engine.#importStack();
      return engine;
    } catch (error) {
      await engine.#endAll();
      throw error;
    }
  }

  /** Works only for a tmpfs disk. */
  async resizeDisk(diskMiB: number): Promise<void> {
    await this.#inside('mount', ['-o', `remount,size=${diskMiB}m`, this.#data]);
  }

  /** Free space on the Engine's disk. */
  async freeMiB(): Promise<number> {
    const shown = await this.#inside('df', ['--output=avail', '--block-size=1M', this.#data]);
    return Number(shown.split('\n')[1]);
  }

  /** What the Engine and its containerd have read so far, from files and sockets. */
  async bytesRead(): Promise<number> {
    let bytes = 0;
    for (const pid of [await this.#pid(), this.#containerd?.pid])
      bytes += Number(/rchar: (\d+)/.exec(await readFile(`/proc/${pid}/io`, 'utf8'))?.[1]);
    return bytes;
  }

  /** Lets the Engine reach this port of the test's loopback address. */
  async forward(port: number): Promise<Disposable> {
    const listen = `const s = net.createServer().listen(${port}, '127.0.0.1', () => process.send('', s, () => s.close()))`;
    const child = spawn('nsenter', [...this.namespace(), process.execPath, '-e', listen], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    const [, server] = (await once(child, 'message')) as [string, Server];
    server.on('connection', (socket) => pipeline(socket, connect(port, '127.0.0.1'), socket, () => {}));
    return { [Symbol.dispose]: () => void server.close() };
  }

  /** Runs `btrfs` with the disk's mount point as the last argument. */
  async btrfs(...args: readonly string[]): Promise<string> {
    return await this.#inside('btrfs', [...args, this.#data]);
  }

  /** Spawns a program in the Engine's network and mount namespaces. It is killed on disposal. */
  beside(program: string, args: readonly string[]): ChildProcess {
    return spawn('nsenter', [...this.namespace(), program, ...args], { stdio: ['pipe', 'pipe', 'inherit'] });
  }

  async startDaemon(): Promise<void> {
    const at = (name: string): string => join(this.#dir, name);
    const places = ['--data-root', this.#data, '--exec-root', at('exec'), '--pidfile', at('docker.pid')];
    const driver = this.#disk?.type === 'btrfs' ? 'btrfs' : 'overlay2';
    const storage = this.#disk === null ? this.#flags : ['--storage-driver', driver];
    const sockets = ['-H', this.host, '--containerd', at('containerd.sock')];
    this.#daemon = await this.#spawn('dockerd', [...places, ...storage, ...sockets, '--bridge', 'none']);
    await eventually(() => this.docker('version'), { withinMs: 90_000, everyMs: 100 });
  }

  /** Simulates a crash of the daemon. Containers keep running. */
  async kill(): Promise<void> {
    const daemon = this.#daemon;
    if (daemon === null) return;
    this.#daemon = null;
    const ended = once(daemon, 'exit');
    process.kill(await this.#pid(), 'SIGKILL');
    await ended;
  }

  async docker(...args: string[]): Promise<string> {
    return (await run('docker', ['-H', this.host, ...args], { timeout: 60_000 })).stdout;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using last = new AsyncDisposableStack();
    last.defer(() => this.#endAll());
    if (this.#daemon === null) await this.startDaemon();
    const containers = (await this.docker('ps', '-aq')).split('\n').filter((id) => id !== '');
    if (containers.length > 0) await this.docker('rm', '-f', ...containers);
    const daemon = this.#daemon;
    if (daemon !== null) {
      const ended = once(daemon, 'exit');
      process.kill(await this.#pid(), 'SIGTERM');
      await ended;
    }
    const containerd = this.#containerd;
    if (containerd !== null) {
      const ended = once(containerd, 'exit');
      containerd.kill('SIGTERM');
      await ended;
    }
  }

  get #data(): string {
    return join(this.#dir, 'data');
  }

  /** Mounts the disk in the Engine's namespace. The mount and its loop device vanish with the last process there. */
  async #mount({ type, mib }: OwnDisk): Promise<void> {
    await mkdir(this.#data);
    if (type === 'tmpfs') {
      await this.#inside('mount', ['-t', type, '-o', `size=${mib}m`, type, this.#data]);
      return;
    }
    const file = join(this.#dir, `disk.${type}`);
    await writeFile(file, '');
    await truncate(file, mib * 2 ** 20);
    await run(`mkfs.${type}`, ['-q', file]);
    // btrfs frees deleted data at the next commit, by default every 30 s.
    const options = type === 'btrfs' ? 'loop,commit=1' : 'loop';
    await this.#inside('mount', ['-t', type, '-o', options, file, this.#data]);
  }

  /** The arguments for `nsenter`. */
  namespace(): string[] {
    const of = (kind: string): string => `/proc/${this.#holder.pid}/ns/${kind}`;
    return [`--net=${of('net')}`, `--mount=${of('mnt')}`, '--'];
  }

  /** Runs containerd separately, as systemd does, so that it and its containers outlive the Engine. */
  async #startContainerd(): Promise<void> {
    const at = (name: string): string => join(this.#dir, name);
    await writeFile(at('containerd.toml'), 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n');
    const places = ['--root', at('containerd'), '--state', at('state'), '--address', at('containerd.sock')];
    this.#containerd = await this.#spawn('containerd', ['--config', at('containerd.toml'), ...places]);
    await eventually(() => stat(at('containerd.sock')), { withinMs: 60_000 });
  }

  async #spawn(program: string, args: readonly string[]): Promise<ChildProcess> {
    const log = createWriteStream(join(this.#dir, `${program}.log`), { flags: 'a' });
    await once(log, 'open');
    return spawn('nsenter', [...this.namespace(), program, ...args], { stdio: ['ignore', log, log] });
  }

  async #inside(program: string, args: readonly string[]): Promise<string> {
    return (await eventually(() => run('nsenter', [...this.namespace(), program, ...args]))).stdout;
  }

  /** Kills everything in the namespace, including shims orphaned when the Engine died while creating a container. */
  async #endAll(): Promise<void> {
    const own = await readlink(`/proc/${this.#holder.pid}/ns/mnt`);
    for (const pid of (await readdir('/proc')).map(Number)) {
      if (!(pid > 0) || pid === this.#holder.pid) continue;
      // The process may have exited.
      const namespace = await readlink(`/proc/${pid}/ns/mnt`).catch(() => null);
      if (namespace === own) killUnlessGone(pid);
    }
    this.#holder.kill('SIGKILL');
  }

  async #pid(): Promise<number> {
    return Number(await readFile(join(this.#dir, 'docker.pid'), 'utf8'));
  }

  async #importStack(): Promise<void> {
    const flags = ['--rm', '--log-driver=none', '--network=none'];
    const source = spawn('docker', ['run', ...flags, 'kith/stack:bookworm', 'sh', '-c', TINY_STACK], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const target = spawn('docker', ['-H', this.host, 'import', '-', IMAGE], {
      stdio: [source.stdout, 'ignore', 'inherit'],
    });
    const [status] = (await once(target, 'exit')) as [number | null];
    if (status !== 0) throw new Error(`docker import ended with status ${status}`);
  }
}

/** Starts a process that holds new namespaces for others to enter. It ends with this one, when its input closes. */
async function holdNamespaces(prefix: readonly string[]): Promise<ChildProcess> {
  const holder = spawn('unshare', ['--net', '--mount', '--', ...prefix, 'cat'], {
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  await once(holder, 'spawn');
  // Until `unshare` has exec'd `cat`, it may still be in the host's namespaces.
  const comm = (): Promise<string> => readFile(`/proc/${holder.pid}/comm`, 'utf8');
  await eventually(async () => (await comm()) === 'cat\n', { withinMs: 30_000 });
  return holder;
}

function killUnlessGone(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
