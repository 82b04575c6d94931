import { constants, crc32, deflateRawSync } from 'node:zlib';
import type { CompressionBudget } from '../../../../src/network/routing/compression/compression-budget.ts';

/** RFC 1952: deflate, without a name, a time or a known system. */
const HEADER = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255]);
/** An empty deflate block that is marked as the last. */
const LAST_BLOCK = Buffer.from([3, 0]);
const LEVEL = 4;
/** How far back deflate can refer. */
const WINDOW_BYTES = 32 * 1024;
const DICTIONARY_BYTES_MIN = 4 * 1024;
/** The budget is checked after this much, and other connections wait for it. */
const STEP_BYTES = 256 * 1024;
/** The most that a deflate block holds without compression. */
export const STORED_BYTES_MAX = 65_535;
const NOTHING = Buffer.alloc(0);

/**
 * Writes one gzip stream piece by piece. A client can decode each piece as soon as it arrives. Between pieces it keeps only
 * deflate's window, whereas a zlib stream would keep 256 KiB for as long as a slow client reads. Without a stream, it can
 * also stop compressing in the middle of a body, when the budget is spent.
 */
export class GzipWriter {
  readonly #budget: CompressionBudget;
  #window = NOTHING;
  #checksum = 0;
  #bytes = 0;
  #hasBegun = false;

  constructor(budget: CompressionBudget) {
    this.#budget = budget;
  }

  /** Returns the next bytes of the stream, in new memory. */
  write(content: Buffer, isLast: boolean): Buffer {
    const out: Buffer[] = this.#hasBegun ? [] : [HEADER];
    this.#hasBegun = true;
    for (let at = 0; at < content.length; at += STEP_BYTES) {
      const step = content.subarray(at, at + STEP_BYTES);
      const deflated = this.#budget.hasTime(performance.now()) ? this.#deflate(step) : null;
      out.push(...(deflated !== null && deflated.length < step.length ? [deflated] : storedBlocks(step)));
      this.#checksum = crc32(step, this.#checksum);
      if (!isLast || at + STEP_BYTES < content.length) this.#remember(step);
    }
    this.#bytes += content.length;
    if (isLast) out.push(LAST_BLOCK, this.#trailer());
    return Buffer.concat(out);
  }

  #deflate(content: Buffer): Buffer {
    // Loading the window costs more than compressing a line of a log, so a small piece gets only its end.
    const dictionary = this.#window.subarray(-Math.max(DICTIONARY_BYTES_MIN, 8 * content.length));
    const before = process.threadCpuUsage();
    const deflated = deflateRawSync(content, {
      level: LEVEL,
      finishFlush: constants.Z_SYNC_FLUSH,
      ...(dictionary.length > 0 && { dictionary }),
    });
    const { user, system } = process.threadCpuUsage(before);
    this.#budget.spend((user + system) / 1_000);
    return deflated;
  }

  #remember(content: Buffer): void {
    const fresh = content.subarray(-WINDOW_BYTES);
    const outdated = Math.max(0, this.#window.length + fresh.length - WINDOW_BYTES);
    this.#window = Buffer.concat([this.#window.subarray(outdated), fresh]);
  }

  #trailer(): Buffer {
    const trailer = Buffer.allocUnsafe(8);
    trailer.writeUInt32LE(this.#checksum, 0);
    trailer.writeUInt32LE(this.#bytes % 2 ** 32, 4);
    return trailer;
  }
}

/** RFC 1951 3.2.4. */
function storedBlocks(content: Buffer): readonly Buffer[] {
  const blocks: Buffer[] = [];
  for (let at = 0; at < content.length; at += STORED_BYTES_MAX) {
    const block = content.subarray(at, at + STORED_BYTES_MAX);
    const header = Buffer.alloc(5);
    header.writeUInt16LE(block.length, 1);
    header.writeUInt16LE(block.length ^ 0xffff, 3);
    blocks.push(header, block);
  }
  return blocks;
}
