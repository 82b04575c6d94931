import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { constants, zstdCompress } from 'node:zlib';
import { replaceFile } from '../../../../outside/replace.ts';
import { logBudgetBytes, overBudget } from '../../../../src/monitoring/logs/budget.ts';
import { Expiry, type LogClock } from '../../../../src/monitoring/logs/expiry.ts';
import type { Cut, Segment } from '../../../../src/monitoring/logs/segment.ts';
import { reserveOf } from '../../../lib/files/keep-room.ts';
import type { LogRing } from '../ring.ts';
import { DRAFT, type AppFiles } from './app-files.ts';
import { cutsOf, saveCuts } from './cuts.ts';
import { freeBuffer } from '../../../lib/processes/spent-buffers.ts';

/** Level 1 is the fastest, and packs router lines better than the default. */
const ZSTD = {
  chunkSize: 256 * 1024,
  params: { [constants.ZSTD_c_compressionLevel]: 1, [constants.ZSTD_c_checksumFlag]: 1 },
};

export type KeptLog = { readonly ring: LogRing; readonly files: AppFiles };

export type UpkeepOptions = {
  readonly dir: string;
  /** Rejects if the ledger may lack the op that set the retention. */
  readonly mustKnowRetention?: () => Promise<void>;
  /** For tests: the free space above the disk's reserve. */
  readonly roomBytes?: () => Promise<number>;
};

/** See `RingStore`. */
type Store = {
  readonly logs: readonly KeptLog[];
  readonly segments: readonly Segment[];
  readonly retentionMs: number | null;
  readonly isClosing: boolean;
  isFresh(segment: Segment): boolean;
  readClock(): LogClock;
  betweenWrites(work: () => Promise<void>): Promise<void>;
};

/** Deletes what has expired, packs the closed segments, and then keeps to the budget. Calls must not overlap. */
export async function keepUp(store: Store, options: UpkeepOptions): Promise<void> {
  const errors: unknown[] = [];
  // Packing fails on a full disk, which needs the deletions most.
  const attempt = (work: Promise<void>): Promise<unknown> =>
    work.catch((error: unknown) => errors.push(error));
  // Segments that close meanwhile are left to the next call, so that the budget counts their packed size.
  const logs = store.logs.map((log) => ({ ...log, segments: [...log.files.segments] }));
  const expiry = expiryOf(store);
  for (const log of logs) {
    await attempt(expire(store, log, expiry, options));
    for (const segment of expiry === null ? [] : log.segments) {
      if (store.isClosing) return;
      if (segment.packedBytes === null && log.files.segments.has(segment) && !log.files.isOpen(segment))
        await attempt(pack(log.files, segment, store.isFresh(segment)));
    }
  }
  const roomBytes = await (options.roomBytes?.() ?? reserveOf(options.dir).then((disk) => disk.roomBytes));
  const usedBytes = store.segments.reduce((sum, each) => sum + (each.packedBytes ?? each.rawBytes), 0);
  const spare = logs.map((log) => beforeRing(log, log.segments));
  const excess = overBudget(spare, logBudgetBytes(roomBytes, usedBytes));
  for (const { files, segments } of logs)
    await attempt(
      drop(
        store,
        files,
        segments.filter((segment) => excess.has(segment)),
        'space',
      ),
    );
  if (errors.length > 0) throw errors[0];
}

/** Null if only the rings are kept. */
export function expiryOf(store: Store): Expiry | null {
  const { retentionMs } = store;
  return retentionMs === null ? null : new Expiry(store.segments, store.readClock(), retentionMs);
}

async function expire(
  store: Store,
  log: KeptLog,
  expiry: Expiry | null,
  { mustKnowRetention }: UpkeepOptions,
): Promise<void> {
  const segments = [...log.files.segments];
  if (expiry !== null) log.ring.dropWhile(expiry.ofLines(segments));
  const expired = (): readonly Segment[] =>
    expiry === null ? beforeRing(log, segments) : segments.filter((each) => expiry.hasExpired(each));
  if (expired().length === 0) return;
  await mustKnowRetention?.();
  await drop(store, log.files, expired(), expiry === null ? 'space' : 'age');
}

/** The segments that a start does not need to refill the ring. In a flood, the ring is ahead of the files. */
function beforeRing({ ring, files }: KeptLog, segments: readonly Segment[]): readonly Segment[] {
  const storedSeq = segments.reduce((last, { lastSeq }) => Math.max(last, lastSeq), 0);
  const neededSeq = storedSeq - (ring.position.seq - (ring.first?.seq ?? 0));
  return segments.filter((segment) => segment.lastSeq < neededSeq && files.segments.has(segment));
}

async function drop(
  store: Store,
  files: AppFiles,
  segments: readonly Segment[],
  by: Cut['by'],
): Promise<void> {
  if (segments.length === 0) return;
  const cuts = await cutsOf(files);
  for (const [segment, lastSeq] of segments.map((each) => [each, each.lastSeq] as const)) {
    if (files.isOpen(segment)) await store.betweenWrites(async () => files.close(segment));
    // It has taken new lines since it was chosen.
    if (segment.lastSeq !== lastSeq) continue;
    await rm(files.pathOf(segment), { force: true });
    files.segments.delete(segment);
    cuts.set(segment.lane, { by, untilUs: segment.maxUs });
  }
  await saveCuts(files);
}

/** @param isFresh a power cut could lose these lines anyway, so a flood causes no syncs */
async function pack(files: AppFiles, segment: Segment, isFresh: boolean): Promise<void> {
  const plain = files.pathOf(segment);
  const rows = (await files.read(segment))?.subarray(0, segment.rawBytes);
  if (rows === undefined) return;
  const packed = await promisify(zstdCompress)(rows, { ...ZSTD, pledgedSrcSize: rows.length });
  const sizes = { rawBytes: rows.length, packedBytes: packed.length };
  await replaceFile(files.pathOf({ ...segment, ...sizes }), packed, {
    draft: join(files.dir, DRAFT),
    isExpendable: isFresh,
  });
  freeBuffer(rows);
  freeBuffer(packed);
  Object.assign(segment, sizes);
  await rm(plain, { force: true });
}
