import { readFile } from 'node:fs/promises';
import type { DynoStats } from '../../../../src/interfaces/runtime.ts';
import { kiBIn } from '../keeper/memory-use.ts';
import { familyOf, listProcesses, type ProcessEntry } from '../../../lib/processes/process-tree.ts';

/** USER_HZ, the time unit in /proc. It is 100 on every Linux that Node supports. */
const TICKS_PER_SECOND = 100;
/** How long the process list is cached, so that measuring all dynos reads it once. */
const LIST_MS = 500;

/** Memory and CPU of dynos, from /proc. Without a namespace, a daemon that left its dyno's session is not counted. */
export class StatsReader {
  #processes: readonly ProcessEntry[] = [];
  #readAt = -Infinity;

  /** Sums proportional memory (PSS) and CPU time over a dyno's processes. Null if there are none. */
  async read(leader: number): Promise<DynoStats | null> {
    if (performance.now() - this.#readAt > LIST_MS) this.#list();
    let pids = familyOf(leader, this.#processes);
    if (pids.length === 0) {
      // The dyno may have started after the list was cached.
      this.#list();
      pids = familyOf(leader, this.#processes);
    }
    if (pids.length === 0) return null;
    let [residentKiB, swappedKiB, ticks] = [0, 0, 0];
    for (const pid of pids) {
      const rollup = await readProc(`/proc/${pid}/smaps_rollup`);
      residentKiB += kiBIn(rollup, 'Pss');
      swappedKiB += kiBIn(rollup, 'SwapPss');
      ticks += await cpuTicks(pid);
    }
    return {
      rssMiB: residentKiB / 1024,
      swapMiB: swappedKiB / 1024,
      // Only a cgroup can attribute unmapped page cache to a dyno.
      cacheMiB: 0,
      cpuSeconds: ticks / TICKS_PER_SECOND,
      processes: pids.length,
    };
  }

  #list(): void {
    this.#processes = listProcesses();
    this.#readAt = performance.now();
  }
}

/** Includes the time of exited children. */
async function cpuTicks(pid: number): Promise<number> {
  const text = await readProc(`/proc/${pid}/stat`);
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return fields.slice(11, 15).reduce((total, ticks) => total + Number(ticks), 0);
}

/** Returns '' if the process has exited. */
function readProc(path: string): Promise<string> {
  return readFile(path, 'latin1').catch(() => '');
}
