import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { zstdDecompress } from 'node:zlib';
import { PageReader, type LogPage } from '../../../../src/monitoring/logs/page.ts';
import {
  extend,
  extentOf,
  labelOf,
  RowReader,
  type Origin,
  type StoredLine,
} from '../../../../src/monitoring/logs/rows.ts';
import {
  laneOf,
  OTHER_LANE,
  parseSegmentName,
  segmentName,
  type Segment,
} from '../../../../src/monitoring/logs/segment.ts';
import { freeBuffer } from '../../../lib/processes/spent-buffers.ts';
import { LaneWriter, type LaneHost } from './lane-writer.ts';

/** A site chooses the process names of its lines. Each lane costs files and has its own allowance. */
const LANES_MAX = 64;
const RAW_BYTES_MAX = 4 * 1024 ** 2;
export const DRAFT = 'draft';

/** What becomes of lines whose lane has no room. They can wait as long as the ring has them. */
export type Overflow = 'wait' | 'drop' | 'force';
type Target = { readonly writer: LaneWriter; readonly label: Buffer; readonly hasRoom: boolean };

/** One app's folder of segments. See docs/internals/logs.md. */
export class AppFiles {
  readonly dir: string;
  /** Oldest first within each lane. */
  readonly segments: Set<Segment> = new Set();
  readonly lanes: Map<string, LaneWriter> = new Map();
  /** The segments whose last reading failed. */
  readonly damaged: WeakSet<Segment> = new WeakSet();
  /** No line up to this one waits in the ring. */
  takenSeq = 0;
  #seenSeq = 0;
  readonly #host: LaneHost;

  constructor(host: LaneHost, dir: string) {
    this.#host = host;
    this.dir = dir;
  }

  get isDirty(): boolean {
    return this.lanes.values().some(({ isDirty }) => isDirty);
  }

  /** Opens only the plain segments, of which a lane usually has one. */
  async load(names: readonly string[]): Promise<void> {
    const present = new Set(names);
    const leftovers: string[] = names.filter((name) => name === DRAFT);
    for (const segment of names
      .flatMap((name) => parseSegmentName(name) ?? [])
      .sort((a, b) => a.number - b.number)) {
      const isPlain = segment.packedBytes === null;
      const rows = isPlain ? await this.read(segment) : null;
      if (rows !== null) {
        extend(segment, extentOf(rows));
        freeBuffer(rows);
      }
      // The original is removed last, so a packed copy beside it may be incomplete.
      const isLeftover = isPlain
        ? rows !== null && segment.lines === 0
        : present.has(segmentName({ ...segment, packedBytes: null }));
      if (isLeftover) leftovers.push(segmentName(segment));
      if (isLeftover || segment.lines === 0) continue;
      this.segments.add(segment);
      this.#writerOf(segment.lane).resume(segment);
      this.takenSeq = Math.max(this.takenSeq, segment.lastSeq);
    }
    this.#seenSeq = this.takenSeq;
    await Promise.allSettled(leftovers.map((name) => rm(join(this.dir, name))));
  }

  /** The last lines of all lanes, in order. */
  async latest(count: number): Promise<readonly StoredLine[]> {
    let marks: { seq: number; row: RowReader; at: number }[] = [];
    for (const segment of [...this.segments].sort((a, b) => b.lastSeq - a.lastSeq)) {
      if (segment.lastSeq < (marks.at(-count)?.seq ?? 0)) break;
      const rows = (await this.read(segment)) ?? Buffer.alloc(0);
      const row = new RowReader(rows);
      for (let at = 0; at < rows.length; at = row.end + 1)
        if (row.read(at)) marks.push({ seq: row.seq, row, at });
      marks = marks.sort((a, b) => a.seq - b.seq).slice(-count);
    }
    return marks.flatMap(({ seq, row, at }, index) =>
      seq !== marks[index - 1]?.seq && row.read(at) ? row.line : [],
    );
  }

  /** The segment's rows, or null if they are damaged or gone. */
  async read(segment: Segment): Promise<Buffer | null> {
    const rows = await this.#read(segment);
    if (rows === null) this.damaged.add(segment);
    else this.damaged.delete(segment);
    return rows;
  }

  async #read(segment: Segment): Promise<Buffer | null> {
    const { packedBytes, rawBytes } = segment;
    try {
      const stored = await readFile(this.pathOf(segment));
      if (packedBytes === null) return stored;
      // One chunk takes all rows, which saves trips to the thread pool and a copy.
      const chunkSize = Math.min(rawBytes, RAW_BYTES_MAX) + 64;
      const rows = await promisify(zstdDecompress)(stored, { chunkSize, maxOutputLength: chunkSize });
      freeBuffer(stored);
      // Node's zstd accepts a truncated file.
      return rows.length === rawBytes ? rows : null;
    } catch {
      return packedBytes === segment.packedBytes ? null : this.#read(segment);
    }
  }

  pathOf(segment: Segment): string {
    return join(this.dir, segmentName(segment));
  }

  isOpen(segment: Segment): boolean {
    return this.lanes.get(segment.lane)?.open === segment;
  }

  /** Must not overlap with `write`. */
  close(segment: Segment): void {
    const writer = this.lanes.get(segment.lane);
    if (writer?.open === segment) writer.open = null;
  }

  /** The lines before this one do not count as left out. */
  beginAt(seq: number): void {
    this.#seenSeq = seq - 1;
  }

  /** Copies the pages' new lines to their lanes. Returns whether some must wait. */
  take(pages: readonly LogPage[], overflow: Overflow): boolean {
    const targetOf = this.#targets(overflow);
    let isWaiting = false;
    for (const { bytes } of pages) {
      const { buffer, byteOffset } = bytes;
      let target: Target | undefined;
      let nameAt = 0;
      for (const line = new PageReader(bytes); line.next();) {
        const { seq } = line;
        if (seq <= this.takenSeq) continue;
        if (target === undefined || line.nameAt !== nameAt) target = targetOf(line);
        nameAt = line.nameAt;
        const { writer, label, hasRoom } = target;
        if (seq > this.#seenSeq) {
          // Lines that were lost at their source most likely came from the process that speaks next.
          writer.leftOut += seq - this.#seenSeq - 1;
          this.#seenSeq = seq;
        }
        if (seq > writer.lastSeq && !hasRoom && overflow === 'wait') isWaiting = true;
        else if (seq > writer.lastSeq) {
          if (hasRoom)
            writer.add(
              line.timeUs,
              seq,
              label,
              new Uint8Array(buffer, byteOffset + line.textAt, line.end - line.textAt),
            );
          else writer.leftOut += 1;
          writer.lastSeq = seq;
        }
        if (!isWaiting) this.takenSeq = seq;
      }
    }
    return isWaiting;
  }

  /** Calls must not overlap. */
  async write({ isDurable = false }: { readonly isDurable?: boolean } = {}): Promise<void> {
    const errors: unknown[] = [];
    for (const writer of this.lanes.values())
      if (writer.isDirty) await writer.write(isDurable).catch((error: unknown) => errors.push(error));
    if (errors.length > 0) throw errors[0];
  }

  /** Each lane is asked for room once per batch, so that none of its lines overtakes one that waits. */
  #targets(overflow: Overflow): (origin: Origin) => Target {
    const targets = { app: new Map<string, Target>(), heroku: new Map<string, Target>() };
    const rooms = new Map<LaneWriter, boolean>();
    return (origin) => {
      const known = targets[origin.source].get(origin.process);
      if (known !== undefined) return known;
      const lane = laneOf(origin);
      const writer = this.#writerOf(this.lanes.has(lane) || this.lanes.size < LANES_MAX ? lane : OTHER_LANE);
      const hasRoom = rooms.get(writer) ?? (overflow === 'force' || writer.hasRoom());
      const target = { writer, label: Buffer.from(labelOf(origin)), hasRoom };
      rooms.set(writer, hasRoom);
      targets[origin.source].set(origin.process, target);
      return target;
    };
  }

  #writerOf(lane: string): LaneWriter {
    const writer = this.lanes.get(lane) ?? new LaneWriter(this.#host, this.dir, lane, this.segments);
    this.lanes.set(lane, writer);
    return writer;
  }
}
