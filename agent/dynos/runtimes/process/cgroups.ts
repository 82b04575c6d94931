import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '../../../../outside/run.ts';
import type { DynoSize } from '../../../../src/dyno-sizes.ts';
import type { DynoStats } from '../../../../src/interfaces/runtime.ts';
import { signalAll } from '../../../lib/processes/process-tree.ts';
import type { CgroupFiles } from '../keeper/protocol.ts';
import { LEAF, makeHierarchies, type Controller, type Hierarchies } from './cgroup-hierarchies.ts';
import { usageOf } from './cgroup-usage.ts';
import { joinCgroups } from './join-cgroups.ts';
import { changeUser } from './users.ts';
import { MEMORY_HARD_FACTOR } from '../../../../src/lib/limits/out-of-memory.ts';
import { GIVE_WAY, weightOf } from '../../../../src/lib/limits/give-way.ts';
import { stayedBelowLimit } from '../../../lib/processes/memory-kills.ts';

const MIB = 1024 * 1024;
/** Allowance for bubblewrap and exec helpers, which should not count against the app's limit. */
const PROCESSES_OVERHEAD = 8;
const REMOVE_TRIES_MAX = 100;
const PROBE_MS_MAX = 10_000;
const PROBE_UID = 65_534;
const PROBE_SIZE: DynoSize = { name: 'probe', memoryMiB: 64, cpuShares: 1_024, processes: 16 };

/** Limits dyno resources with one cgroup per dyno in every hierarchy available to this peer. */
export class Cgroups {
  readonly version: 1 | 2;
  readonly #parents: Hierarchies['parents'];
  readonly #dirs: readonly string[];

  private constructor({ version, parents }: Hierarchies) {
    this.version = version;
    this.#parents = parents;
    this.#dirs = [...new Set(Object.values(parents))];
  }

  /** Tries to create and join a cgroup as a dyno would. Returns null if that fails. */
  static async open(owner: string, ownUsers: boolean): Promise<Cgroups | null> {
    const hierarchies = await makeHierarchies(owner).catch(() => null);
    if (hierarchies === null) return null;
    const cgroups = new Cgroups(hierarchies);
    const probe = `probe-${randomUUID()}`;
    try {
      const files = await cgroups.make(probe, PROBE_SIZE);
      const [file, ...args] = [...joinCgroups(files), ...changeUser(ownUsers ? PROBE_UID : null), 'true'];
      await run(file ?? '', args, { withinMs: PROBE_MS_MAX });
      return cgroups;
    } catch {
      return null;
    } finally {
      await cgroups.remove(probe).catch(() => {});
    }
  }

  bounds(controller: Controller): boolean {
    return this.#parents[controller] !== undefined;
  }

  /** Creates a dyno's cgroup with the limits for its size. */
  async make(dyno: string, size: DynoSize): Promise<CgroupFiles> {
    for (const dir of this.#dirs) await mkdir(join(dir, dyno), { recursive: true });
    for (const [controller, name, value] of this.#settings(size)) {
      const parent = this.#parents[controller];
      if (parent === undefined) continue;
      const written = writeFile(join(parent, dyno, name), value);
      // Some kernels lack swap accounting or other optional settings.
      await (ESSENTIAL.has(name) ? written : written.catch(() => {}));
    }
    return this.#files(dyno);
  }

  /** Creates a cgroup for bulk programs. It has no limits, so a large build may use all that is free. The next agent removes it. */
  async makeBulk(): Promise<CgroupFiles> {
    const name = `bulk-${randomUUID()}`;
    for (const dir of this.#dirs) await mkdir(join(dir, name));
    const { cpu } = this.#parents;
    const { cpuShares } = GIVE_WAY.bulk;
    const [file, value] =
      this.version === 1 ? ['cpu.shares', cpuShares] : ['cpu.weight', weightOf(cpuShares)];
    if (cpu !== undefined) await writeFile(join(cpu, name, file), String(value));
    return this.#files(name);
  }

  /** Claims the service's `MemoryLow` for Kith's own processes, which would otherwise share it with the dynos. */
  async keepOwnMemory(): Promise<void> {
    const { memory } = this.#parents;
    if (this.version === 1 || memory === undefined) return;
    // An agent that runs as root has no such cgroup.
    await writeFile(join(memory, '..', LEAF, 'memory.low'), `${GIVE_WAY.kith.keptMiB}M`).catch(() => {});
  }

  stayedBelowLimit(dyno: string): boolean {
    const { oom } = this.#files(dyno);
    return oom !== null && stayedBelowLimit(oom);
  }

  /** Null if a previous agent started the dyno without a cgroup. */
  find(dyno: string): CgroupFiles | null {
    const files = this.#files(dyno);
    return files.procs.every((path) => existsSync(path)) ? files : null;
  }

  /** Null if the dyno has no cgroup that reports memory usage. */
  async usage(dyno: string): Promise<DynoStats | null> {
    const { memory, cpuacct } = this.#parents;
    if (memory === undefined || cpuacct === undefined) return null;
    const read = (dir: string, name: string): Promise<string> =>
      readFile(join(dir, dyno, name), 'utf8').catch(() => '');
    const procs = await read(memory, 'cgroup.procs');
    if (procs === '') return null;
    const [stat, swap, cpu] = await Promise.all([
      read(memory, 'memory.stat'),
      this.version === 1 ? '' : read(memory, 'memory.swap.current'),
      read(cpuacct, this.version === 1 ? 'cpuacct.usage' : 'cpu.stat'),
    ]);
    return usageOf(this.version, { stat, swap, cpu, procs });
  }

  /** Also kills any processes left in the cgroup. */
  async remove(dyno: string): Promise<void> {
    for (const parent of this.#dirs) {
      const dir = join(parent, dyno);
      if (this.#parents.pids === parent) await writeFile(join(dir, 'pids.max'), '0').catch(() => {});
      await removeGroup(dir);
    }
  }

  /** Lists cgroups left behind by previous agents and keepers. */
  async leftovers(kept: ReadonlySet<string>): Promise<string[]> {
    const lists = await Promise.all(
      this.#dirs.map((dir) => readdir(dir, { withFileTypes: true }).catch(() => [])),
    );
    const names = lists.flat().flatMap((entry) => (entry.isDirectory() ? [entry.name] : []));
    return [...new Set(names)].filter((name) => !kept.has(name));
  }

  /** Removes all of this peer's cgroups. Call only when no dyno is left. */
  async close(): Promise<void> {
    for (const dyno of await this.leftovers(new Set())) await this.remove(dyno);
    for (const dir of this.#dirs) await removeGroup(dir);
  }

  #files(dyno: string): CgroupFiles {
    const { memory, pids } = this.#parents;
    const oom = this.version === 1 ? 'memory.oom_control' : 'memory.events';
    return {
      procs: this.#dirs.map((dir) => join(dir, dyno, 'cgroup.procs')),
      oom: memory === undefined ? null : join(memory, dyno, oom),
      pidsMax: pids === undefined ? null : join(pids, dyno, 'pids.max'),
    };
  }

  /** `make` skips settings that the kernel lacks, unless they are in `ESSENTIAL`. */
  #settings(size: DynoSize): readonly (readonly [Controller, string, string])[] {
    const hard = String(size.memoryMiB * MIB * MEMORY_HARD_FACTOR);
    const processes = String(size.processes + PROCESSES_OVERHEAD);
    if (this.version === 1) {
      return [
        ['memory', 'memory.limit_in_bytes', hard],
        ['memory', 'memory.memsw.limit_in_bytes', hard],
        ['pids', 'pids.max', processes],
        ['cpu', 'cpu.shares', String(size.cpuShares)],
      ];
    }
    return [
      ['memory', 'memory.max', hard],
      ['memory', 'memory.swap.max', '0'],
      ['memory', 'memory.oom.group', '1'],
      ['pids', 'pids.max', processes],
      ['cpu', 'cpu.weight', String(weightOf(size.cpuShares))],
    ];
  }
}

const ESSENTIAL: ReadonlySet<string> = new Set(['memory.limit_in_bytes', 'memory.max', 'pids.max']);

/** Retries, because a cgroup cannot be removed until the kernel has cleaned up its last process. */
async function removeGroup(dir: string): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      await rmdir(dir);
      return;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
      if (tries === REMOVE_TRIES_MAX) throw error;
    }
    const procs = await readFile(join(dir, 'cgroup.procs'), 'utf8').catch(() => '');
    signalAll(procs.split('\n').filter(Boolean).map(Number), 'SIGKILL');
    await sleep(20);
  }
}
