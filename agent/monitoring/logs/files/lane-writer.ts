import { appendFile, mkdir, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { extend, RowWriter } from '../../../../src/monitoring/logs/rows.ts';
import { newSegment, segmentName, type Segment } from '../../../../src/monitoring/logs/segment.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { freeBuffer } from '../../../lib/processes/spent-buffers.ts';

const KIB = 1024;
/** The first chunk is small, because most writes hold a few lines. */
const CHUNK_BYTES = { first: 2 * KIB, later: 160 * KIB };
/** What may wait for a disk. */
const CHUNKS_MAX = { slow: 256, failing: 4 };

/** Sizes are those of the rows before compression. */
export type LaneLimits = {
  readonly segmentBytes: number;
  readonly burstBytes: number;
  readonly bytesPerSecond: number;
};

/** The rate spares SD cards. It allows about 500 router lines a second, which pack to under 2 GiB a day. */
export const LANE_LIMITS: LaneLimits = {
  segmentBytes: 960 * KIB,
  burstBytes: 256 * KIB * KIB,
  bytesPerSecond: 128 * KIB,
};

export type LaneHost = {
  readonly limits: LaneLimits;
  readonly nextNumber: () => number;
  /** Wall-clock ms. */
  readonly now: () => number;
  readonly retentionMs: () => number | null;
  /** @param openMs for how long the segment took lines */
  readonly onClosed: (segment: Segment, openMs: number) => void;
};

/** Appends one lane's rows to its open segment, as plain text and without a sync. */
export class LaneWriter {
  /** The last line that was added or left out. */
  lastSeq = 0;
  /** The lines left out since the last row. */
  leftOut = 0;
  open: Segment | null = null;
  readonly #host: LaneHost;
  readonly #dir: string;
  readonly #lane: string;
  readonly #segments: Set<Segment>;
  #openedMs = 0;
  /** The file may be missing, or end in half a row. */
  #isInDoubt = true;
  #disk: keyof typeof CHUNKS_MAX = 'slow';
  /** The chunks that a write has begun with. They take no more rows. */
  #writing: RowWriter[] = [];
  #chunks: RowWriter[] = [];
  #allowedBytes: number;
  #allowedAt = performance.now();

  /** @param segments gets each new segment */
  constructor(host: LaneHost, dir: string, lane: string, segments: Set<Segment>) {
    this.#host = host;
    this.#dir = dir;
    this.#lane = lane;
    this.#segments = segments;
    this.#allowedBytes = host.limits.burstBytes;
  }

  get isDirty(): boolean {
    return this.#chunks.length > 0;
  }

  /** About how many lines before this one are in no segment, and counted in none. */
  missingBefore(seq: number): number {
    return [...this.#writing, ...this.#chunks].reduce(
      (sum, { extent }) => sum + extent.leftOut + (extent.firstSeq < seq ? extent.lines : 0),
      this.leftOut,
    );
  }

  /** Goes on with a segment of the agent's last run. */
  resume(segment: Segment): void {
    this.open = segment.packedBytes === null ? segment : null;
    this.#openedMs = segment.minUs / 1_000;
  }

  /** A lane with room takes a whole batch, and then pays off its debt. */
  hasRoom(): boolean {
    const { burstBytes, bytesPerSecond } = this.#host.limits;
    const now = performance.now();
    this.#allowedBytes = Math.min(
      burstBytes,
      this.#allowedBytes + ((now - this.#allowedAt) * bytesPerSecond) / 1_000,
    );
    this.#allowedAt = now;
    return this.#allowedBytes > 0 && this.#writing.length + this.#chunks.length < CHUNKS_MAX[this.#disk];
  }

  add(timeUs: number, seq: number, label: Buffer, text: Uint8Array): void {
    let chunk = this.#chunks.at(-1);
    let before = chunk?.extent.rawBytes ?? 0;
    if (chunk === undefined || this.leftOut > 0 || !chunk.add(timeUs, seq, label, text)) {
      const bytes = chunk === undefined || this.leftOut > 0 ? CHUNK_BYTES.first : CHUNK_BYTES.later;
      chunk = new RowWriter(Math.max(bytes, label.length + text.length), this.leftOut);
      chunk.add(timeUs, seq, label, text);
      this.#chunks.push(chunk);
      this.leftOut = 0;
      before = 0;
    }
    this.#allowedBytes -= chunk.extent.rawBytes - before;
  }

  /** Calls must not overlap. Rows that cannot be written wait for the next call. */
  async write(isDurable: boolean): Promise<void> {
    const chunks = this.#chunks;
    this.#writing = chunks;
    this.#chunks = [];
    try {
      while (chunks.length > 0) await this.#append(chunks, isDurable);
    } finally {
      this.#disk = chunks.length > 0 ? 'failing' : 'slow';
      this.#chunks.unshift(...chunks.splice(0));
    }
  }

  /** Moves as many chunks to a segment as it has room for. */
  async #append(chunks: RowWriter[], flush: boolean): Promise<void> {
    const retentionMs = this.#host.retentionMs();
    // Only whole segments are deleted, so each must be a small part of what is kept.
    const bytesMax = this.#host.limits.segmentBytes / (retentionMs === null ? 4 : 1);
    const segment = this.#segmentWithin(bytesMax, (retentionMs ?? Infinity) / 7);
    const taken: RowWriter[] = [];
    let bytes = segment.rawBytes;
    for (const chunk of chunks) {
      taken.push(chunk);
      bytes += chunk.extent.rawBytes;
      if (bytes >= bytesMax || this.#disk === 'failing') break;
    }
    const path = join(this.#dir, segmentName(segment));
    if (this.#isInDoubt) {
      await mkdir(this.#dir, { recursive: true, mode: 0o700 });
      await unlessMissing(truncate(path, segment.rawBytes));
    }
    this.#isInDoubt = true;
    const rows = Buffer.concat(taken.map((chunk) => chunk.bytes));
    await appendFile(path, rows, { mode: 0o600, flush });
    for (const spent of [rows, ...taken.map((chunk) => chunk.bytes)]) freeBuffer(spent);
    this.#isInDoubt = false;
    for (const { extent } of chunks.splice(0, taken.length)) extend(segment, extent);
    this.#segments.add(segment);
  }

  #segmentWithin(bytesMax: number, spanMsMax: number): Segment {
    const { open } = this;
    const nowMs = this.#host.now();
    const openMs = Math.abs(nowMs - this.#openedMs);
    if (open !== null && (open.lines === 0 || (open.rawBytes < bytesMax && openMs < spanMsMax))) return open;
    this.open = newSegment(this.#host.nextNumber(), this.#lane);
    this.#openedMs = nowMs;
    if (open !== null) this.#host.onClosed(open, openMs);
    return this.open;
  }
}
