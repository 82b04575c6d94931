/* A span has the files SERIAL.base and SERIAL.N.wal. Each WAL file continues the one before it. */
import { joined, peek } from '../../../../src/lib/collections/peek.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { Ending, Span, WalHead } from '../../../../src/data/wal-history/span-types.ts';
import { skewOf } from '../../../../src/clock-skew.ts';
import { endingOf, segmentStart } from '../../../../src/data/wal-history/wal.ts';
import type { WalSource } from '../../../../src/interfaces/history.ts';
import type { Chunks } from '../parts.ts';
import type { StoreFiles } from './store-files.ts';

/** A WAL file begins with two doubles: the time up to which it completes the span, and the length of its WAL. */
const HEADER_BYTES = 16;
/** A commit takes its time before it reaches the disk, so it can be in a slightly later file. */
const FLUSH_MS = 5_000;
/** WAL is copied during a base backup too, or it could exceed the slot's limit. */
const COPY_EVERY_MS = 15_000;
/** A former store copies its last WAL only after the first base backup of the new one. */
const SPARED_BYTES = 256 * 1024 ** 2;
const BLANK = {
  from: 0,
  to: 0,
  fingerprint: '',
  walFiles: 0,
  baseBytes: 0,
  storedBaseBytes: 0,
  storedWalBytes: 0,
  ending: null,
};

/** @param meanwhile copies the WAL of the previous span during a long base backup */
export async function beginSpan(
  files: StoreFiles,
  source: WalSource,
  names: Pick<Span, 'serial' | 'release'>,
  meanwhile: () => Promise<unknown>,
): Promise<Span> {
  const head = await source.head();
  const { system, major, timeline, lineage } = head;
  // The backup's checkpoint comes after this position.
  const start = segmentStart(head.position);
  let span: Span = {
    ...BLANK,
    ...names,
    system,
    major,
    timeline,
    lineage,
    skewMs: skewOf(head),
    start,
    end: start,
  };
  let [baseBytes, copiedAt] = [0, performance.now()];
  async function* base(): Chunks {
    for await (const chunk of source.base()) {
      baseBytes += chunk.length;
      yield chunk;
      if (performance.now() - copiedAt < COPY_EVERY_MS) continue;
      span = await withWal(files, source, span, await source.head());
      await meanwhile();
      await source.keep(span.end - SPARED_BYTES);
      copiedAt = performance.now();
    }
  }
  const storedBaseBytes = await files.write(`${names.serial}.base`, base());
  span = await withWal(files, source, span, await source.head());
  return { ...span, from: span.to, baseBytes, storedBaseBytes };
}

/** Adds the server's newest WAL to the span, or ends the span if that WAL does not continue it. */
export async function extendSpan(files: StoreFiles, source: WalSource, span: Span): Promise<Span> {
  const head = await source.head();
  const ending =
    span.ending ?? endingOf(span, head) ?? mismatch(span, await source.fingerprint(head, span.end));
  if (ending !== null) return { ...span, ending };
  try {
    return await withWal(files, source, span, head);
  } catch (error) {
    if (error instanceof PlatformError && error.resource === 'wal') return { ...span, ending: 'lost' };
    throw error;
  }
}

function mismatch(span: Span, fingerprint: string | null): Ending | null {
  if (fingerprint === null) return 'lost';
  return fingerprint === span.fingerprint ? null : 'diverged';
}

async function withWal(files: StoreFiles, source: WalSource, span: Span, head: WalHead): Promise<Span> {
  const { position: end, timeline, lineage } = head;
  const to = Math.max(span.to, head.serverAt - span.skewMs);
  if (end === span.end) return { ...span, to };
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeDoubleBE(to);
  header.writeDoubleBE(end - span.end, 8);
  const fingerprint = (await source.fingerprint(head, end)) ?? '';
  const bytes = await files.write(
    `${span.serial}.${span.walFiles}.wal`,
    joined(header, source.wal(head, span.end, end)),
  );
  return {
    ...span,
    to,
    end,
    timeline,
    lineage,
    fingerprint,
    walFiles: span.walFiles + 1,
    storedWalBytes: span.storedWalBytes + bytes,
  };
}

/** The base backup, then the WAL up to at least `at`. */
export async function* readSpan(files: StoreFiles, span: Span, at: number): Chunks {
  yield* exactly(span.baseBytes, files.read(`${span.serial}.base`));
  for (let number = 0; number < span.walFiles; number += 1) {
    const { head, tail } = await peek(files.read(`${span.serial}.${number}.wal`), HEADER_BYTES);
    if (head.length < HEADER_BYTES) throw truncated();
    yield* exactly(head.readDoubleBE(8), joined(head.subarray(HEADER_BYTES), tail));
    if (head.readDoubleBE() > at + FLUSH_MS) return;
  }
}

/** Includes the next WAL file, which a crash may have kept out of the catalogue. */
export async function removeSpan(
  files: StoreFiles,
  { serial, walFiles }: Pick<Span, 'serial' | 'walFiles'>,
): Promise<void> {
  await files.remove(`${serial}.base`);
  for (let number = walFiles; number >= 0; number -= 1) await files.remove(`${serial}.${number}.wal`);
}

/** Removes what a failed `beginSpan` left. */
export async function removeUnfinished(files: StoreFiles, serial: number): Promise<void> {
  let walFiles = 0;
  while (await files.has(`${serial}.${walFiles}.wal`)) walFiles += 1;
  await removeSpan(files, { serial, walFiles });
}

/** Node's zstd accepts a truncated file. */
async function* exactly(bytes: number, chunks: Chunks): Chunks {
  let left = bytes;
  for await (const chunk of chunks) {
    left -= chunk.length;
    yield chunk;
  }
  if (left !== 0) throw truncated();
}

function truncated(): PlatformError {
  return new PlatformError('invalid_params', 'A file of the history is truncated', {
    hint: 'Try an earlier time',
  });
}
