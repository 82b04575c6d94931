/*
 * Decides whether a file must be read. A stamp is stored only if every later write will change it:
 * - The clock must have moved on since the file's ctime.
 * - A write through a mapping sets the times only if its page was clean. Large files are therefore flushed before they
 *   are read, so that an idle mapped database costs one `stat`. Other mapped files are read in every pass.
 * - Asynchronous direct IO sets the times when it starts, and nothing tells when it ends. Such a file must have rested.
 *
 * Reading a file that nothing has written to would send its damage, so a stamp also protects the mirror.
 */
import { type BigIntStats, statfsSync } from 'node:fs';
import { openToRead } from '../../lib/volume-files/handles.ts';
import { systemCall } from '../../../lib/files/system-calls.ts';
import { type Attributes, attributesOf, statOf } from '../../lib/volume-files/inodes.ts';
import type { Emit } from './changes.ts';
import { BLOCK_BYTES, compareChunks, type Comparison } from './compare-chunks.ts';
import type { Node } from './file-index.ts';
import { closing, contentStampOf, stampOf } from './inodes.ts';
import { type Suspects, WHY } from './suspects.ts';
import type { FormerIndex } from '../verification/former-index.ts';

export type Pass = Comparison & {
  readonly suspects: Suspects;
  readonly former: FormerIndex | null;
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
/** ext4, XFS, btrfs and F2FS. See statfs(2). */
const TIMING_MAPPINGS = [0xef53, 0x58465342, 0x9123683e, 0xf2f52010];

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
  if (why & (WHY.unknown | WHY.written)) suspects.follow(id);
  if (isKept && node.stamp === stampOf(stat)) return;
  const attributes = attributesOf(handle, stat);
  if (JSON.stringify(attributes) !== node.attributes) pass.emit({ tag: 'attributes', id, attributes });
  if (node.kind !== 'file') return;
  const stamp = isKept ? renewStamp(pass, node, stat) : yield* compareContents(pass, node, handle, stat, why);
  index.stamp(id, stamp);
  if (stamp !== stampOf(stat)) suspects.revisit(id, stamp === null ? YOUNG_MS : youthOf(pass, stat));
}

export function timesMappings(folder: string): boolean {
  return TIMING_MAPPINGS.includes(statfsSync(folder).type);
}

/** Whether nothing has written to the file since its sums were taken. */
export function isUnwritten(suspects: Suspects, { id, inode, stamp }: Node, stat: BigIntStats): boolean {
  if (!stat.isFile() || inode?.split(':').at(-1) !== `${stat.ino}`) return false;
  if (stamp === stampOf(stat)) return suspects.isQuiet(id);
  return stamp === stampOf(stat) + YOUNG && !isPaged(stat) && suspects.vouchesFor(id);
}

/** Null if a later change could leave the folder's times as they are. */
export function folderStampOf(stat: BigIntStats): string | null {
  return ageOf(stat) < tickOf(stat) ? null : stampOf(stat);
}

/** The stamp of a file that was not read. */
function renewStamp(pass: Pass, { id, stamp }: Node, stat: BigIntStats): string | null {
  // A program may just have written to it, and set its mtime back.
  if (!pass.suspects.isQuiet(id)) return stamp;
  const hasAged = ageOf(stat) >= youthOf(pass, stat) && !isPaged(stat) && pass.suspects.vouchesFor(id);
  const isYoung = stamp?.endsWith(YOUNG) ? !hasAged : ageOf(stat) < tickOf(stat);
  return stampOf(stat) + (isYoung ? YOUNG : '');
}

/** Whether a difference could be damage as well as a write. */
function isUnclear(pass: Pass, node: Node, stat: BigIntStats, why: number): boolean {
  if (pass.index.hasDamage(node.id)) return true;
  if (why & WHY.written || !pass.timesMappings || pass.mapped.has(stat.ino) || node.attributes === null)
    return false;
  // Without a stamp, only a database is likely to have changed under the same mtime.
  const wasAtRest =
    node.inode === null
      ? node.size === Number(stat.size) && node.size % BLOCK_BYTES !== 0
      : node.stamp?.endsWith(YOUNG) === false;
  return wasAtRest && (JSON.parse(node.attributes) as Attributes).mtimeNs === `${stat.mtimeNs}`;
}

function youthOf(pass: Pass, stat: BigIntStats): number {
  return isFlushed(pass, stat) ? YOUNG_MS : UNFLUSHED_MS;
}

function hasSameContents(pass: Pass, { id, stamp }: Node, stat: BigIntStats, why: number): boolean {
  if (stamp === null || why & WHY.written) return false;
  const isYoung = stamp.endsWith(YOUNG);
  const needsEvents = (why & WHY.unknown && stamp !== stampOf(stat)) || (why & WHY.patrolled && isYoung);
  // A database may write without events.
  if (needsEvents && ((isYoung && isPaged(stat)) || !pass.suspects.vouchesFor(id))) return false;
  if (why & WHY.mapped) return isFlushed(pass, stat) && stamp.startsWith(stampOf(stat));
  return stamp.startsWith(contentStampOf(stat));
}

/** Returns the new stamp. */
function* compareContents(
  pass: Pass,
  node: Node,
  handle: number,
  stat: BigIntStats,
  why: number,
): Generator<void, string | null> {
  const { id } = node;
  const size = Number(stat.size);
  const fd = openToRead(handle);
  using _ = closing(fd);
  const mayBeInFlight = pass.suspects.silent.has(id) && ageOf(stat) < IN_FLIGHT_MS;
  const stamp = mayBeInFlight ? null : prepareStamp(pass, fd, stat);
  let isFirst = true;
  // A batch can end in the middle of a file.
  const emit: Emit = (change, data) => {
    if (!isFirst) return pass.emit(change, data);
    isFirst = false;
    pass.index.stamp(id, null);
    pass.emit(isUnclear(pass, node, statOf(fd), why) ? { ...change, isUnclear: true } : change, data);
    pass.index.clearDamageOf(id);
  };
  if (size !== node.size) emit({ tag: 'size', id, size });
  const isRotten = pass.timesMappings && !(why & WHY.written) ? pass.former?.rotTestOf(fd) : undefined;
  if (yield* compareChunks({ index: pass.index, key: pass.key, emit }, id, fd, size, isRotten)) return stamp;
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
  return stampOf(stat) + (ageMs < youthOf(pass, stat) ? YOUNG : '');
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
