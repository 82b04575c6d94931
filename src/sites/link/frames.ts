/* A frame is `type(1) channel(4) length(2) payload`. */
export const FRAME = { open: 1, data: 2, end: 3, reset: 4, credit: 5, ping: 6, pong: 7 } as const;
export type Frame = { readonly type: number; readonly channel: number; readonly payload: Buffer };

const HEADER_BYTES = 7;
/** A frame then fits one TLS record. */
export const PAYLOAD_BYTES_MAX = 16 * 1024 - HEADER_BYTES;

export function encodeFrame({ type, channel, payload }: Frame): Buffer {
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + payload.length);
  bytes.writeUInt8(type, 0);
  bytes.writeUInt32BE(channel, 1);
  bytes.writeUInt16BE(payload.length, 5);
  payload.copy(bytes, HEADER_BYTES);
  return bytes;
}

/** Returns a function that yields the frames which a chunk completes. It holds less than one frame. */
export function frameReader(): (chunk: Buffer) => Iterable<Frame> {
  const header = Buffer.alloc(HEADER_BYTES);
  let part = header;
  let filled = 0;
  return function* (chunk) {
    for (let at = 0; ;) {
      const copied = chunk.copy(part, filled, at);
      at += copied;
      filled += copied;
      if (filled < part.length) return;
      const payload = part === header ? null : part;
      // A copy, so that a small unread payload does not keep a large chunk in memory.
      part = payload === null ? Buffer.allocUnsafe(header.readUInt16BE(5)) : header;
      filled = 0;
      if (payload !== null) yield { type: header.readUInt8(0), channel: header.readUInt32BE(1), payload };
    }
  };
}
