export const ZSTD_MAGIC = 0xfd2fb528;
const RLE_BLOCK = 1;
const FRAME_END = -1;

/**
 * Splits a zstd stream so that no chunk spans two frames. Node's decompressor stops at the end of a frame if the chunk
 * goes on, and Podman's zstd:chunked has a frame for each file.
 */
export async function* splitAtFrames(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const fields = fieldSizes();
  const start = Buffer.alloc(4);
  let size = fields.next(0).value;
  let read = 0;
  for await (const chunk of chunks) {
    let [sent, at] = [0, 0];
    for (;;) {
      if (size === FRAME_END) {
        yield chunk.subarray(sent, at);
        sent = at;
      } else {
        const taken = Math.min(size - read, chunk.length - at);
        chunk.copy(start, read, at, at + taken);
        at += taken;
        read += taken;
        if (read < size) break;
      }
      size = fields.next(start.readUInt32LE()).value;
      start.fill(0);
      read = 0;
    }
    if (sent < chunk.length) yield chunk.subarray(sent);
  }
}

/**
 * Yields the size of each field in bytes, and receives the value of its first four. The decompressor validates them.
 * @see RFC 8878, section 3.1
 */
function* fieldSizes(): Generator<number, never, number> {
  for (;;) {
    const magic = yield 4;
    if (magic === ZSTD_MAGIC) yield* dataFrame();
    else {
      const skippedBytes = yield 4;
      yield skippedBytes;
    }
    yield FRAME_END;
  }
}

function* dataFrame(): Generator<number, void, number> {
  const flags = yield 1;
  const isSingleSegment = (flags & 0x20) !== 0;
  const windowBytes = isSingleSegment ? 0 : 1;
  const dictionaryBytes = [0, 1, 2, 4][flags & 3] ?? 0;
  const contentSizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][flags >> 6] ?? 0;
  yield windowBytes + dictionaryBytes + contentSizeBytes;
  for (let isLast = false; !isLast;) {
    const block = yield 3;
    isLast = (block & 1) === 1;
    yield ((block >> 1) & 3) === RLE_BLOCK ? 1 : block >> 3;
  }
  const hasChecksum = (flags & 4) !== 0;
  if (hasChecksum) yield 4;
}
