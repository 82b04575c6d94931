/**
 * Frame types on Kith's streams. A frame is a type byte, a 24-bit big-endian length and the payload. Only `data` frames
 * use credit; the others are small and handled immediately. A `ping` goes only to a peer that has offered to answer it.
 */
export const FRAME = { data: 1, credit: 2, end: 3, note: 4, ping: 5, pong: 6 } as const;

export const HEADER_BYTES = 4;
/** Small enough for many streams to share a connection fairly, and large enough to make header overhead negligible. */
export const DATA_BYTES_MAX = 64 * 1024;
export const NOTE_BYTES_MAX = 4 * 1024;

const BYTES_MAX = new Map<number, number>([
  [FRAME.data, DATA_BYTES_MAX],
  [FRAME.credit, 4],
  [FRAME.end, 0],
  [FRAME.ping, 0],
  [FRAME.pong, 0],
  [FRAME.note, NOTE_BYTES_MAX],
]);

export function writeHeader(target: Uint8Array, type: number, bytes: number): void {
  target[0] = type;
  target[1] = bytes >>> 16;
  target[2] = bytes >>> 8;
  target[3] = bytes;
}

export type FrameSink = {
  /** Receives data as it arrives. Data is a byte stream, so frame boundaries are not preserved. */
  onData(chunk: Uint8Array): void;
  /** Receives a complete frame of any type except `data`. */
  onFrame(type: number, payload: Uint8Array): void;
};

/** Splits a byte stream into frames. `push` throws as soon as a frame header is invalid. */
export class FrameReader {
  readonly #sink: FrameSink;
  readonly #header = new Uint8Array(HEADER_BYTES);
  #headerBytes = 0;
  #type = 0;
  /** Payload bytes still to come. */
  #missing = 0;
  #parts: Uint8Array[] = [];

  constructor(sink: FrameSink) {
    this.#sink = sink;
  }

  push(bytes: Uint8Array): void {
    let rest = bytes;
    while (rest.length > 0) {
      if (this.#headerBytes < HEADER_BYTES) {
        rest = this.#takeHeader(rest);
        continue;
      }
      const part = rest.subarray(0, this.#missing);
      rest = rest.subarray(part.length);
      this.#missing -= part.length;
      if (this.#type === FRAME.data) this.#sink.onData(part);
      else this.#parts.push(part);
      if (this.#missing === 0) this.#finish();
    }
  }

  #takeHeader(bytes: Uint8Array): Uint8Array {
    const take = Math.min(HEADER_BYTES - this.#headerBytes, bytes.length);
    this.#header.set(bytes.subarray(0, take), this.#headerBytes);
    this.#headerBytes += take;
    if (this.#headerBytes === HEADER_BYTES) {
      const [type = 0, high = 0, middle = 0, low = 0] = this.#header;
      this.#type = type;
      this.#missing = (high << 16) | (middle << 8) | low;
      const bytesMax = BYTES_MAX.get(type);
      if (bytesMax === undefined) throw new Error(`Unknown frame type ${type}`);
      if (this.#missing > bytesMax)
        throw new Error(`Frame of type ${type} is too large: ${this.#missing} bytes`);
      if (this.#missing === 0) this.#finish();
    }
    return bytes.subarray(take);
  }

  #finish(): void {
    const [first] = this.#parts;
    const payload = this.#parts.length === 1 && first !== undefined ? first : Buffer.concat(this.#parts);
    this.#parts = [];
    this.#headerBytes = 0;
    if (this.#type !== FRAME.data) this.#sink.onFrame(this.#type, payload);
  }
}
