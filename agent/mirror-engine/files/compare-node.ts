/*
 * Decides whether a file must be read. A stamp is stored only if every later write will change it:
 * - The clock must have moved on since the file's ctime.
 * - A write through a mapping sets the times only if its page was clean. Large files are therefore flushed before they
 *   are read, so that an idle mapped database costs one `stat`. Other mapped files are read in every pass.
 * - Asynchronous direct IO sets the times when it starts, and nothing tells when it ends. Such a file must have rested.
 */
import type { BigIntStats } from 'node:fs';
import { openToRead } from '../../lib/volume-files/handles.ts';
import { systemCall } from '../../lib/volume-files/system-calls.ts';
import type { Emit } from './changes.ts';
import { BLOCK_BYTES, compareChunks, type Comparison } from './compare-chunks.ts';
import type { Node } from './file-index.ts';
import { attributesOf, closing, contentStampOf, stampOf, statOf } from './inodes.ts';
import { type Suspects, WHY } from './suspects.ts';

export type Pass = Comparison & {
  readonly suspects: Suspects;
  readonly mapped: ReadonlySet<bigint>;
  /** The app is waiting, and nothing writes. */
  readonly isStill: boolean;
  /** Whether the file system sets the times at the first write to a clean page. */
  readonly timesMappings: boolean;
  /** Reasons that apply to every node. */
  readonly why: number;
  /** False once something could not be compared because it was changing. */
  isSettled: boolean;
};

const LARGE_BYTES = 64 * 1024;
/** Timestamps advance once per kernel tick, which is 10 ms at most. */
const TICK_MS = 15;
const COARSE_TICK_MS = 2000;
/** A write sets the times first and causes its event last. One this young may still have been under way. */
const YOUNG_MS = 1000;
/** How long a slow disk may take for an asynchronous write. */
const IN_FLIGHT_MS = 5000;
/** Until the kernel has written a file back, a power cut can undo its contents and keep its times. */
const UNFLUSHED_MS = 40_000;
/** Ends a stamp that holds only while no event is missed. */
const YOUNG = '?';
const WRITE_AND_WAIT = 7;

export function* compareNode(pass: Pass, node: Node, handle: number, reason: number): Generator<void> {
  const { index, suspects } = pass;
  const { id } = node;
  const why = reason | pass.why | (suspects.nodes.get(id) ?? 0);
  suspects.nodes.delete(id);
  if (node.kind !== 'folder') suspects.watch(node, handle);
  const stat = statOf(handle);
  const isKept = node.kind !== 'file' || hasSameContents(pass, node, stat, why);
  if (why & WHY.written || pass.mapped.has(stat.ino)) suspects.silent.delete(id);
  else if (why === WHY.touched && !isKept && node.stamp !== null) suspects.silent.add(id);
  if (isPaged(stat)) suspects.poll(id, !isKept);
  if (isKept && node.stamp === stampOf(stat)) return;
  const attributes = attributesOf(handle, stat);
  if (JSON.stringify(attributes) !== node.attributes) pass.emit({ tag: 'attributes', id, attributes });
  if (!isKept) index.stamp(id, yield* compareContents(pass, node, handle, stat));
  else if (node.kind === 'file' && !node.stamp?.startsWith(stampOf(stat)))
    index.stamp(id, stampOf(stat) + (node.stamp?.endsWith(YOUNG) || ageOf(stat) < tickOf(stat) ? YOUNG : ''));
}

function hasSameContents(pass: Pass, { stamp }: Node, stat: BigIntStats, why: number): boolean {
  if (stamp === null || why & WHY.written) return false;
  if (why & WHY.unknown && stamp !== stampOf(stat)) return false;
  if (why & WHY.patrolled && stamp.endsWith(YOUNG)) return false;
  if (why & WHY.mapped) return isFlushed(pass, stat) && stamp.startsWith(stampOf(stat));
  return stamp.startsWith(contentStampOf(stat));
}

/** Returns the new stamp. */
function* compareContents(
  pass: Pass,
  node: Node,
  handle: number,
  stat: BigIntStats,
): Generator<void, string | null> {
  const { id } = node;
  const size = Number(stat.size);
  const fd = openToRead(handle);
  using _ = closing(fd);
  const mayBeInFlight = pass.suspects.silent.has(id) && ageOf(stat) < IN_FLIGHT_MS;
  const stamp = mayBeInFlight ? null : prepareStamp(pass, fd, stat);
  let hasStamp = node.stamp !== null;
  // A batch can end in the middle of a file.
  const emit: Emit = (change, data) => {
    if (hasStamp) pass.index.stamp(id, null);
    hasStamp = false;
    pass.emit(change, data);
  };
  if (size !== node.size) emit({ tag: 'size', id, size });
  if (yield* compareChunks({ index: pass.index, key: pass.key, emit }, id, fd, size)) return stamp;
  pass.suspects.addNode(id, WHY.written);
  pass.isSettled = false;
  return null;
}

function prepareStamp(pass: Pass, fd: number, stat: BigIntStats): string | null {
  const [isMapped, needsFlush] = [pass.mapped.has(stat.ino), isFlushed(pass, stat)];
  if (needsFlush ? pass.isStill : isMapped) return null;
  // Without a stamp, such a file would be read again during the freeze.
  if (!pass.isStill && (isMapped || isPaged(stat)) && ageOf(stat) < TICK_MS)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TICK_MS + 1);
  const ageMs = ageOf(stat);
  if (ageMs < tickOf(stat)) return null;
  if (needsFlush) systemCall('syncFileRange', fd, 0, 0, WRITE_AND_WAIT);
  return stampOf(stat) + (ageMs < (needsFlush ? YOUNG_MS : UNFLUSHED_MS) ? YOUNG : '');
}

function isFlushed(pass: Pass, stat: BigIntStats): boolean {
  return pass.timesMappings && stat.size >= LARGE_BYTES;
}

/** Whether it may be a database. */
function isPaged(stat: BigIntStats): boolean {
  return stat.size >= LARGE_BYTES && Number(stat.size) % BLOCK_BYTES === 0 && stat.isFile();
}

function ageOf(stat: BigIntStats): number {
  return Math.abs(Date.now() - Number(stat.ctimeMs));
}

function tickOf(stat: BigIntStats): number {
  return stat.ctimeNs % 1_000_000n === 0n ? COARSE_TICK_MS : TICK_MS;
}
