/*
 * Returns freed memory to the host after bulk work, such as a backup or a large upload. Dead buffers wait for V8's next
 * full collection, which a quiet process may never need, and glibc then keeps their pages for reuse.
 *
 * The work itself reports nothing. A quiet process trims its allocator now and then, which takes less than a millisecond
 * if nothing was freed. It collects garbage only after it has grown.
 */
import { executionAsyncResource } from 'node:async_hooks';
import { getHeapStatistics } from 'node:v8';
import { systemCall } from '../files/system-calls.ts';
import { collectGarbage } from './collect-garbage.ts';

const LOOK_MS = 20_000;
/** Of one core. Work that is still running would take the memory again. */
const QUIET_CPU_SHARE_MAX = 0.15;
/** Only bulk work makes a process grow this much. */
const BULK_GROWTH = 1.25;
/** An idle agent gathers garbage too, and V8 would let that reach half the size of the heap. */
const GARBAGE_BYTES_MAX = 8 * 1024 ** 2;
/** Of one core, for collections of that garbage. A slow host therefore pauses less often. */
const COLLECTING_SHARE_MAX = 0.001;
const PAUSE_MS_MIN = 120_000;
/** A collection of a larger heap would pause a small host for seconds. V8 collects such heaps in steps. */
const COLLECTED_BYTES_MAX = 128 * 1024 ** 2;

const keptTicks: object[] = [];

type Options = {
  readonly lookMs?: number;
  /** A busier process only trims. A collection also discards optimised code, which is then compiled again. */
  readonly collectingCpuShareMax?: number;
};

export function keepReturningMemory({
  lookMs = LOOK_MS,
  collectingCpuShareMax = QUIET_CPU_SHARE_MAX,
}: Options = {}): void {
  keepTicksFast();
  // This flag of V8 asks to spend memory instead of CPU time.
  if (process.execArgv.includes('--no-memory-reducer')) return;
  /** The smallest size since the last collection. */
  let leanBytes = process.memoryUsage.rss();
  let cpuMs = 0;
  let affordableAt = 0;
  setInterval(() => {
    const { user, system } = process.cpuUsage();
    const cpuShare = ((user + system) / 1_000 - cpuMs) / lookMs;
    cpuMs = (user + system) / 1_000;
    if (cpuShare > QUIET_CPU_SHARE_MAX) return;
    trimAllocator();
    leanBytes = Math.min(leanBytes, process.memoryUsage.rss());
    const now = performance.now();
    const bytesMax = now >= affordableAt ? leanBytes + GARBAGE_BYTES_MAX : BULK_GROWTH * leanBytes;
    if (cpuShare > collectingCpuShareMax || process.memoryUsage.rss() < bytesMax) return;
    compactHeap();
    affordableAt = now + Math.max(PAUSE_MS_MIN, (performance.now() - now) / COLLECTING_SHARE_MAX);
    trimAllocator();
    leanBytes = process.memoryUsage.rss();
  }, lookMs).unref();
}

/**
 * A thorough collection forgets the layout of objects of which none is alive. If that hits the entries of
 * `process.nextTick`, each later tick costs five times as much, and streams need several per request. So one entry stays.
 */
function keepTicksFast(): void {
  process.nextTick(() => keptTicks.push(executionAsyncResource()));
}

function compactHeap(): void {
  if (getHeapStatistics().used_heap_size > COLLECTED_BYTES_MAX) return;
  // This flavour also compacts the heap, and shrinks the young generation.
  collectGarbage({ type: 'major', execution: 'sync', flavor: 'last-resort' });
}

function trimAllocator(): void {
  try {
    systemCall('mallocTrim', 0);
  } catch {
    // Only glibc has this call. musl returns freed pages by itself.
  }
}
