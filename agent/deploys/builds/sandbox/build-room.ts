/*
 * A build may run out of memory before its host does: in a container, or in a service with `MemoryMax`.
 * @see Documentation/admin-guide/cgroup-v2.rst and cgroup-v1/memory.rst in Linux
 */
import { dirname, join } from 'node:path';
import type { Room } from '../../../../src/deploys/builds/brake.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { memoryRoom } from '../../../lib/processes/memory-room.ts';

const MIB = 2 ** 20;
const CGROUPS = '/sys/fs/cgroup';
/** Version 1 shows "no limit" as a number near 2^63. */
const UNLIMITED_MIB = 2 ** 40;

/**
 * Returns a function that reads what the host and the cgroups above a build still have.
 * @param group the build's memory cgroup, or null if it shares the agent's
 */
export function watchRoom(group: string | null, readHost: () => Room = memoryRoom): () => Room {
  const limited: string[] = [];
  for (let dir = group ?? ownGroup(); dir !== dirname(dir); dir = dirname(dir)) {
    const { available, swap } = roomIn(dir);
    if (Math.min(available, swap) < UNLIMITED_MIB) limited.push(dir);
  }
  return () => {
    const rooms = [readHost(), ...limited.map(roomIn)];
    return {
      available: Math.min(...rooms.map(({ available }) => available)),
      swap: Math.min(...rooms.map(({ swap }) => swap)),
    };
  };
}

function ownGroup(): string {
  const memberships = textOrEmpty('/proc/self/cgroup');
  const separate = /^\d+:memory:(.*)$/m.exec(memberships)?.[1];
  if (separate !== undefined) return join(CGROUPS, 'memory', separate);
  return join(CGROUPS, /^0::(.*)$/m.exec(memberships)?.[1] ?? '');
}

/** Like `MemAvailable`, this counts the caches that the kernel can drop. */
function roomIn(dir: string): Room {
  const stat = textOrEmpty(join(dir, 'memory.stat'));
  const listed = (name: string): number => Number(new RegExp(`^${name} (\\d+)`, 'm').exec(stat)?.[1]) / MIB;
  const file = (name: string): number => Number.parseInt(textOrEmpty(join(dir, `memory.${name}`))) / MIB;
  // A missing figure, or the word "max", means no limit.
  const orAll = (mib: number): number => (mib < UNLIMITED_MIB ? Math.max(0, mib) : Infinity);
  if (Number.isNaN(listed('hierarchical_memory_limit'))) {
    const cacheMiB = listed('active_file') + listed('inactive_file') + listed('slab_reclaimable');
    return {
      available: orAll(file('max') - file('current') + cacheMiB),
      swap: orAll(file('swap.max') - file('swap.current')),
    };
  }
  const freeMiB = listed('hierarchical_memory_limit') - file('usage_in_bytes');
  // Version 1 limits the sum of memory and swap.
  const sumMiB = listed('hierarchical_memsw_limit');
  return {
    available: orAll(freeMiB + listed('total_active_file') + listed('total_inactive_file')),
    swap:
      sumMiB < UNLIMITED_MIB
        ? orAll(sumMiB - listed('hierarchical_memory_limit') - listed('total_swap'))
        : Infinity,
  };
}
