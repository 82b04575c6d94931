import type { Container } from 'dockerode';
import type { DynoStats } from '../../../../src/interfaces/runtime.ts';
import { isGone } from '../../../lib/docker/docker.ts';
import { engineError, inspectContainer, nullIfNotFound, within } from '../../../lib/docker/engine.ts';
import type { DockerDynoParts } from './docker-dyno.ts';
import { findCounters, readCounters, type Counters, type EngineStats } from './cgroup-counters.ts';

const ASK_MS_MAX = 15_000;
const MIB = 2 ** 20;

type InKernel = Counters & { readonly pid: number };

const inKernel = new WeakMap<Container, InKernel | null>();

/** A dyno's current resource usage, or null if it is no longer running. */
export async function measure({
  container,
  name,
}: Pick<DockerDynoParts, 'container' | 'name'>): Promise<DynoStats | null> {
  try {
    const counted = await askKernel(container);
    if (counted !== null) return parseStats(counted);
    const options = { stream: false, 'one-shot': true } as const;
    const answer = await within(ASK_MS_MAX, 'a request for container statistics', container.stats(options));
    // The Engine omits the usage of a stopped container.
    return answer.memory_stats?.usage === undefined ? null : parseStats(answer);
  } catch (error) {
    if (isGone(error)) return null;
    throw engineError(`Cannot read the resource usage of "${name}"`, error);
  }
}

export async function firstPidOf(container: Container): Promise<number | null> {
  return (await findInKernel(container).catch(nullIfNotFound))?.pid ?? null;
}

async function askKernel(container: Container): Promise<EngineStats | null> {
  const found = await findInKernel(container);
  return found && readCounters(found);
}

async function findInKernel(container: Container): Promise<InKernel | null> {
  if (!inKernel.has(container)) {
    const { State } = await inspectContainer(container, ASK_MS_MAX);
    const counters = findCounters(State.Pid, container.id);
    if (State.Running) inKernel.set(container, counters && { ...counters, pid: State.Pid });
  }
  return inKernel.get(container) ?? null;
}

function parseStats(answer: unknown): DynoStats | null {
  const { memory_stats: memory, cpu_stats: cpu, pids_stats: pids } = answer as EngineStats;
  const stats = memory?.stats;
  if (stats === undefined) return null;
  // cgroup v1 reports rss, cache (including tmpfs) and swap. v2 reports anon and file (including shmem), but no swap.
  const shared = stats['shmem'] ?? 0;
  const isV1 = stats['rss'] !== undefined;
  const rss = isV1 ? (stats['total_rss'] ?? stats['rss'] ?? 0) : (stats['anon'] ?? 0) + shared;
  const cache = isV1 ? (stats['total_cache'] ?? stats['cache'] ?? 0) : (stats['file'] ?? 0) - shared;
  const swap = stats['total_swap'] ?? stats['swap'] ?? 0;
  return {
    rssMiB: rss / MIB,
    swapMiB: swap / MIB,
    cacheMiB: Math.max(0, cache) / MIB,
    cpuSeconds: (cpu?.cpu_usage?.total_usage ?? 0) / 1e9,
    processes: pids?.current ?? 0,
  };
}
