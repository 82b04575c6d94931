import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { parseMounts } from '../../agent/dynos/runtimes/process/cgroup-hierarchies.ts';
import { textOrEmpty } from '../../agent/lib/files/text-or-empty.ts';
import { readScript } from '../../outside/read-script.ts';
import { shellQuote } from '../../src/lib/text/shell-quote.ts';
import { killProcesses } from '../lib/host-processes.ts';
import { must, run } from '../lib/kith.ts';
import type { Setting } from './disk.ts';
import { until } from './until.ts';

/** `group` is the host's cgroup in the tree at `mount`. */
type Tree = {
  readonly version: 1 | 2;
  readonly mount: string;
  readonly group: string;
  readonly controllers: readonly string[];
};

const ENTER = readScript(import.meta.dirname, 'enter-cgroups.sh');
const CONTROLLERS = ['cpu', 'cpuacct', 'memory', 'pids', 'io'];
const MIB = 2 ** 20;
/** A short period resembles a slow CPU. A long one resembles a CPU that pauses. */
const PERIOD_US = 20_000;
const MEMINFO_MS = 100;

/**
 * The cgroups of one lab host, with v1, v2 or both. The host sees them as its top ones, so the cgroups that Kith makes
 * stay within the host's limits. Its /proc/pressure and its free memory describe them too.
 */
export class LabCgroups implements AsyncDisposable {
  readonly #folder: string;
  readonly #namespace: string;
  readonly #trees: readonly Tree[];

  /** @param dir the host's data directory */
  constructor(dir: string) {
    this.#folder = `${dir}.cgroups`;
    this.#namespace = join(this.#folder, 'namespace');
    this.#trees = findTrees(`${basename(dirname(dir))}-${basename(dir)}`);
  }

  get exist(): boolean {
    return existsSync(this.#folder);
  }

  /** The memory that the kernel cannot take back from the host's programs. */
  get usedMiB(): number {
    const { version, group } = this.#treeOf('memory');
    const names = version === 1 ? /^total_(?:rss|shmem) (\d+)/gm : /^(?:anon|shmem) (\d+)/gm;
    return textOrEmpty(join(group, 'memory.stat'))
      .matchAll(names)
      .reduce((sum, [, bytes]) => sum + Number(bytes) / MIB, 0);
  }

  /** The total length of the periods in which the host used all the CPU time that it may. */
  get saturatedMs(): number {
    const stat = readFileSync(join(this.#treeOf('cpu').group, 'cpu.stat'), 'utf8');
    return (Number(/^nr_throttled (\d+)/m.exec(stat)?.[1]) * PERIOD_US) / 1_000;
  }

  async create(): Promise<void> {
    mkdirSync(join(this.#folder, 'proc'), { recursive: true });
    writeFileSync(join(this.#folder, 'meminfo'), readFileSync('/proc/meminfo'));
    writeFileSync(this.#namespace, '');
    for (const tree of this.#trees) {
      enableBelow(tree.mount, tree);
      mkdirSync(tree.group);
    }
    // The namespace is kept in a file, because v2 lets no process into a cgroup whose children have controllers.
    must(await run('sh', ['-ec', `${this.#join('')}unshare --cgroup="$0" true`, this.#namespace]));
    for (const tree of this.#trees) enableBelow(tree.group, tree);
  }

  /** Writes a script that runs a command on the host, in the cgroup `service`, and returns its path. The pid stays. */
  launcher(service: string, ...command: readonly string[]): string {
    for (const { group } of this.#trees)
      if (!existsSync(join(group, service))) mkdirSync(join(group, service));
    const enter = ['nsenter', `--cgroup=${this.#namespace}`, 'unshare', '--mount', '--propagation=slave'];
    const pairs = this.#trees.flatMap(({ group, mount }) => [group, mount]);
    const words = [...enter, 'sh', '-c', ENTER, 'sh', this.#folder, ...pairs, '--', ...command];
    const line = words.map((word) => shellQuote(word)).join(' ');
    const path = join(this.#folder, service);
    writeFileSync(path, `#!/bin/sh -e\n${this.#join(service)}exec ${line} "$@"\n`, { mode: 0o755 });
    return path;
  }

  /** The processes of one service, or by default of the whole host. */
  processes(service: string = ''): readonly number[] {
    const files = this.#trees.flatMap(({ group }) => globSync(join(group, service, '**', 'cgroup.procs')));
    return [...new Set(files.flatMap((file) => textOrEmpty(file).split('\n').map(Number)))].filter(Boolean);
  }

  limitCpu(cores: number): Disposable {
    const { version, group } = this.#treeOf('cpu');
    const quotaUs = Math.round(cores * PERIOD_US);
    if (version === 2) return set(join(group, 'cpu.max'), `${quotaUs} ${PERIOD_US}`);
    writeFileSync(join(group, 'cpu.cfs_period_us'), `${PERIOD_US}`);
    return set(join(group, 'cpu.cfs_quota_us'), `${quotaUs}`);
  }

  /** Acts as if the host had no swap, and other programs had taken all its memory but this much. */
  leaveMemory(freeMiB: number): Disposable {
    const { version, group } = this.#treeOf('memory');
    const limitMiB = Math.ceil(this.usedMiB) + freeMiB;
    const bytes = `${limitMiB * MIB}`;
    using limits = new DisposableStack();
    limits.use(set(join(group, version === 1 ? 'memory.limit_in_bytes' : 'memory.max'), bytes));
    const swap = join(group, version === 1 ? 'memory.memsw.limit_in_bytes' : 'memory.swap.max');
    if (existsSync(swap)) limits.use(set(swap, version === 1 ? bytes : '0'));
    const meminfo = join(this.#folder, 'meminfo');
    const usual = readFileSync(meminfo, 'utf8');
    // The text keeps its length and is overwritten in place, so that no reader finds the file empty.
    const show = (text: string): void => void (this.exist && writeFileSync(meminfo, text, { flag: 'r+' }));
    limits.defer(() => show(usual));
    limits.use(setInterval(() => show(withFree(usual, limitMiB - this.usedMiB)), MEMINFO_MS));
    return limits.move();
  }

  /** The settings that limit the writes to a block device, which is given as `MAJOR:MINOR`. */
  writeLimit(device: string, bytesPerSecond: number): readonly Setting[] {
    const mount = parseMounts(textOrEmpty('/proc/mounts')).find(({ options }) => options.includes('blkio'));
    if (mount === undefined) {
      const file = join(this.#treeOf('io').group, 'io.max');
      return [{ file, value: `${device} wbps=${bytesPerSecond}`, usual: `${device} wbps=max` }];
    }
    // With v1, the kernel writes cached data on behalf of the top cgroup, so hosts get no cgroup in this tree.
    return [...new Set(['/', ownGroup('blkio')])].map((group) => ({
      file: join(mount.path, group, 'blkio.throttle.write_bps_device'),
      value: `${device} ${bytesPerSecond}`,
      usual: `${device} 0`,
    }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.exist) return;
    await run('umount', [this.#namespace]);
    await until("the removal of a host's cgroups", async () => {
      killProcesses(() => this.processes());
      const groups = this.#trees.map(({ group }) => group).filter((group) => existsSync(group));
      return groups.length === 0 || must(await run('find', [...groups, '-type', 'd', '-delete']));
    });
  }

  #join(service: string): string {
    const files = this.#trees.map(({ group }) => join(group, service, 'cgroup.procs'));
    return files.map((file) => `echo $$ >${shellQuote(file)}\n`).join('');
  }

  #treeOf(controller: string): Tree {
    const tree = this.#trees.find(({ controllers }) => controllers.includes(controller));
    if (tree === undefined) throw new Error(`The lab needs the cgroup controller "${controller}"`);
    return tree;
  }
}

/** With v1, hosts stay below the lab's own cgroup. With v2 they cannot, because that cgroup has processes. */
function findTrees(name: string): readonly Tree[] {
  const mounts = new Map(parseMounts(textOrEmpty('/proc/mounts')).map((mount) => [mount.path, mount]));
  return [...mounts].flatMap(([mount, { type, options }]): Tree[] => {
    if (!type.startsWith('cgroup') || !mount.startsWith('/sys/fs/cgroup')) return [];
    const offered = type === 'cgroup' ? options : textOrEmpty(join(mount, 'cgroup.controllers')).split(/\s/);
    const controllers = CONTROLLERS.filter((controller) => offered.includes(controller));
    if (type === 'cgroup2') return [{ version: 2, mount, group: join(mount, name), controllers }];
    const [first] = controllers;
    return first ? [{ version: 1, mount, group: join(mount, ownGroup(first), name), controllers }] : [];
  });
}

function ownGroup(controller: string): string {
  const line = new RegExp(`^\\d+:[^:]*\\b${controller}\\b[^:]*:(.*)$`, 'm');
  return line.exec(textOrEmpty('/proc/self/cgroup'))?.[1] ?? '/';
}

function enableBelow(group: string, { version, controllers }: Tree): void {
  if (version === 1) return;
  for (const controller of controllers)
    writeFileSync(join(group, 'cgroup.subtree_control'), `+${controller}`);
}

/** Disposing the result restores the former value. */
function set(file: string, value: string): Disposable {
  const usual = readFileSync(file);
  writeFileSync(file, value);
  return { [Symbol.dispose]: () => writeFileSync(file, usual) };
}

function withFree(meminfo: string, freeMiB: number): string {
  return meminfo.replaceAll(/^(MemFree|MemAvailable|SwapFree):( +\d+)/gm, (_, name: string, old: string) => {
    const kib = name === 'SwapFree' ? 0 : Math.max(0, Math.round(freeMiB * 1_024));
    return `${name}:${String(kib).padStart(old.length)}`;
  });
}
