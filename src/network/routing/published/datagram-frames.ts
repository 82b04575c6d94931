/*
 * UDP between two routers. One link carries all flows of one port to one dyno, because a DNS client starts a flow for
 * every query. A frame is the flow's number (32 bits), the kind (8 bits), the datagram's length (16 bits) and the datagram.
 */

/** The near router sends `end` when it forgets a flow. The far router echoes `ping`. Unknown kinds are skipped. */
export const FRAME = { datagram: 0, end: 1, ping: 2 } as const;

export type Frame = { readonly flow: number; readonly kind: number; readonly data: Buffer };

const HEAD_BYTES = 7;
export const DATAGRAM_BYTES_MAX = 0xffff;

export function writeFrame(flow: number, kind: number, data: Uint8Array = Buffer.of()): Buffer {
  const frame = Buffer.allocUnsafe(HEAD_BYTES + data.length);
  frame.writeUInt32BE(flow);
  frame.writeUInt8(kind, 4);
  frame.writeUInt16BE(data.length, 5);
  frame.set(data, HEAD_BYTES);
  return frame;
}

/** Cuts a stream into frames. */
export class FrameReader {
  #rest: Buffer = Buffer.of();

  read(chunk: Buffer): readonly Frame[] {
    // Copies the chunk, whose bytes may be borrowed.
    let bytes = Buffer.concat([this.#rest, chunk]);
    const frames: Frame[] = [];
    while (bytes.length >= HEAD_BYTES) {
      const end = HEAD_BYTES + bytes.readUInt16BE(5);
      if (bytes.length < end) break;
      frames.push({
        flow: bytes.readUInt32BE(),
        kind: bytes.readUInt8(4),
        data: bytes.subarray(HEAD_BYTES, end),
      });
      bytes = bytes.subarray(end);
    }
    this.#rest = bytes;
    return frames;
  }
}
