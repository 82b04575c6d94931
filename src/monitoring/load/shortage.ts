/*
 * Decides from the kernel's counters what a host is short of. A busy resource is not short until work waits for it.
 * @see Documentation/accounting/psi.rst and Documentation/admin-guide/iostats.rst in Linux
 */

export type Resource = 'memory' | 'disk' | 'cpu';
export type Shortage = { readonly resource: Resource; readonly why: string };

/** Totals since the boot. */
export type DiskTimes = Readonly<Record<'reads' | 'writes' | 'busyMs' | 'waitMs', number>>;

export type LoadSample = {
  /** Monotonic ms. */
  readonly at: number;
  /** How long some process has waited for each. Null without /proc/pressure, as on Raspberry Pi OS. */
  readonly stalledMs: Readonly<Record<Resource, number>> | null;
  readonly cpuTicks: { readonly all: number; readonly idle: number };
  /** Without swap. */
  readonly memoryMiB: { readonly total: number; readonly available: number };
  /** Of the data and the volumes. Null for a file system without one block device, such as ZFS. */
  readonly disks: readonly (DiskTimes | null)[];
};

/** A shorter load is normal, and a shortage is forgotten this long after its end. */
const WINDOW_MS = 15_000;
const STALLED_SHARE: Readonly<Record<Resource, number>> = { memory: 0.1, disk: 0.5, cpu: 0.6 };
const CPU_BUSY_SHARE = 0.95;
/** An SSD can be busy all the time and still answer at once. */
const DISK = { busyShare: 0.6, waitMs: 10, idleWaitMs: 1_000 } as const;
const FREE = { shareMin: 0.05, enoughMiB: 256, tightShare: 0.25 } as const;

/** Keeps the fewest samples that span the window. */
export function withSample(samples: readonly LoadSample[], next: LoadSample): readonly LoadSample[] {
  const first = samples.findLastIndex(({ at }) => next.at - at >= WINDOW_MS);
  return [...samples.slice(Math.max(0, first)), next];
}

/** Names one resource. A lack of memory keeps the disk and the CPU busy too, so it comes first. */
export function shortageIn(samples: readonly LoadSample[]): Shortage | null {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined || last.at - first.at < WINDOW_MS) return null;
  const reasons = [
    ['memory', whyMemory(samples, stalledShare(first, last, 'memory'))],
    ['disk', whyDisk(first, last)],
    ['cpu', whyCpu(first, last)],
  ] as const;
  for (const [resource, why] of reasons) if (why !== null) return { resource, why };
  return null;
}

function whyMemory(samples: readonly LoadSample[], stalled: number | null): string | null {
  const { total, available } = samples
    .map(({ memoryMiB }) => memoryMiB)
    .reduce((least, each) => (each.available < least.available ? each : least));
  // A dyno at its own limit also waits for memory, however much the host has.
  const wantedMiB =
    (stalled ?? 0) >= STALLED_SHARE.memory
      ? FREE.tightShare * total
      : Math.min(FREE.shareMin * total, FREE.enoughMiB);
  return available < wantedMiB ? `only ${Math.round(available)} of ${Math.round(total)} MiB were free` : null;
}

function whyDisk(first: LoadSample, last: LoadSample): string | null {
  for (const [at, now] of last.disks.entries()) {
    const before = first.disks[at];
    if (now === null || before == null) continue;
    const requests = now.reads + now.writes - before.reads - before.writes;
    const waitMs = requests > 0 ? (now.waitMs - before.waitMs) / requests : 0;
    const busy = (now.busyMs - before.busyMs) / (last.at - first.at);
    if (waitMs >= (busy >= DISK.busyShare ? DISK.waitMs : DISK.idleWaitMs))
      return `its disk was busy ${percent(busy)} of the time, and took ${Math.round(waitMs)} ms per request`;
  }
  // This counter includes all other disks and shares, so it is only the second choice.
  const stalled = last.disks.includes(null) ? (stalledShare(first, last, 'disk') ?? 0) : 0;
  return stalled >= STALLED_SHARE.disk ? `programs waited for a disk ${percent(stalled)} of the time` : null;
}

function whyCpu(first: LoadSample, last: LoadSample): string | null {
  const busy = 1 - (last.cpuTicks.idle - first.cpuTicks.idle) / (last.cpuTicks.all - first.cpuTicks.all);
  // The pressure leaves out idle cores, so one container at its own limit can fill it.
  if (busy < STALLED_SHARE.cpu) return null;
  const stalled = stalledShare(first, last, 'cpu');
  if (stalled !== null)
    return stalled >= STALLED_SHARE.cpu ? `programs waited for a core ${percent(stalled)} of the time` : null;
  return busy >= CPU_BUSY_SHARE ? `its cores were busy ${percent(busy)} of the time` : null;
}

function stalledShare(first: LoadSample, last: LoadSample, resource: Resource): number | null {
  if (first.stalledMs === null || last.stalledMs === null) return null;
  return (last.stalledMs[resource] - first.stalledMs[resource]) / (last.at - first.at);
}

function percent(share: number): string {
  return `${Math.round(100 * Math.min(1, share))}%`;
}
