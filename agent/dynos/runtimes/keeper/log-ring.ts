/** Header of a stored line: wall-clock time in µs as a double, then the length in bytes. */
const HEADER_BYTES = 12;
const CHUNK_BYTES = 64 * 1024;
const CHUNKS_MAX = 16;
/** Lets the agent pause for over a second while a dyno writes 100,000 lines a second. */
const UNREAD_CHUNKS_MAX = 256;

export const RING_BYTES_MAX = CHUNK_BYTES * CHUNKS_MAX;

type Chunk = { bytes: Buffer; used: number; first: number; count: number };
export type RingLine = readonly [seq: number, timeUs: number, text: string];

/**
 * The last 1 MiB of a dyno's output, with lines numbered from 1. It grows to 16 MiB while its reader is behind. When
 * full, it drops the oldest 64 KiB, which the reader sees as a gap in the numbers. Buffers are reused.
 */
export class LogRing {
  readonly #chunks: Chunk[] = [];
  /** Number that the next line will get. */
  #next = 1;
  /** The first line that the reader has yet to get. */
  #wanted = Infinity;

  /** Appends the range `start` to `end` as a line: at most 10,000 bytes, without a line ending. */
  append(bytes: Buffer, start: number, end: number, timeUs: number): void {
    const length = end - start;
    const chunk = this.#roomFor(HEADER_BYTES + length);
    chunk.bytes.writeDoubleLE(timeUs, chunk.used);
    chunk.bytes.writeUInt32LE(length, chunk.used + 8);
    bytes.copy(chunk.bytes, chunk.used + HEADER_BYTES, start, end);
    chunk.used += HEADER_BYTES + length;
    chunk.count += 1;
    this.#next += 1;
  }

  /** Reads up to about `bytesMax` of lines, starting at number `from`, or at the oldest line if that was dropped. */
  read(from: number, bytesMax: number): RingLine[] {
    const lines: RingLine[] = [];
    this.#wanted = from;
    if (from >= this.#next) this.#chunks.splice(0, this.#chunks.length - CHUNKS_MAX);
    const chunk = this.#chunks.find((candidate) => from < candidate.first + candidate.count);
    if (chunk === undefined) return lines;
    let seq = chunk.first;
    let bytes = 0;
    for (let at = 0; at < chunk.used && bytes < bytesMax; seq += 1) {
      const length = chunk.bytes.readUInt32LE(at + 8);
      const start = at + HEADER_BYTES;
      if (seq >= from) {
        lines.push([seq, chunk.bytes.readDoubleLE(at), chunk.bytes.toString('utf8', start, start + length)]);
        bytes += HEADER_BYTES + length;
      }
      at = start + length;
    }
    return lines;
  }

  #roomFor(bytes: number): Chunk {
    const last = this.#chunks.at(-1);
    if (last !== undefined && last.used + bytes <= CHUNK_BYTES) return last;
    const isOldestUnread = this.#wanted < (this.#chunks[1]?.first ?? 0);
    const oldest =
      this.#chunks.length >= (isOldestUnread ? UNREAD_CHUNKS_MAX : CHUNKS_MAX)
        ? this.#chunks.shift()
        : undefined;
    const chunk = {
      bytes: oldest?.bytes ?? Buffer.allocUnsafeSlow(CHUNK_BYTES),
      used: 0,
      first: this.#next,
      count: 0,
    };
    this.#chunks.push(chunk);
    return chunk;
  }
}
