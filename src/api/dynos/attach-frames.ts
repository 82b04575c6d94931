import type { Readable } from 'node:stream';
import { asError, PlatformError, type PlatformErrorOptions } from '../../errors.ts';

/**
 * Frame types on the attach stream of a one-off dyno or a command inside a dyno. In both directions, a frame is a
 * 1-byte type, a 4-byte big-endian length and the payload.
 *
 * The agent's last frame is `exit` or `error`. If no client attaches, the agent receives only `absent`. Output is sent
 * as `data`. `stderr` is used only on request.
 */
export const FRAME = { data: 0, resize: 1, exit: 2, eof: 3, error: 4, absent: 5, stderr: 6 } as const;

export type FrameType = (typeof FRAME)[keyof typeof FRAME];
export type Frame = { readonly type: FrameType; readonly payload: Buffer };

/** Payload of `resize`. */
export type Resize = { readonly columns: number; readonly rows: number };
/** Payload of `exit`: either `status` or `signal` is set. `warning` has lines for the user about the dyno's files. */
export type Exit = {
  readonly status: number | null;
  readonly signal: string | null;
  readonly warning?: string;
};

export const FRAME_BYTES_MAX = 1024 * 1024;
const HEAD_BYTES = 5;

/** @param payload bytes for `data` and `stderr`, nothing for `eof` and `absent`, otherwise an object to send as JSON */
export function encodeFrame(type: FrameType, payload: Uint8Array | object = Buffer.alloc(0)): Buffer {
  const body = payload instanceof Uint8Array ? payload : Buffer.from(JSON.stringify(payload));
  if (body.length > FRAME_BYTES_MAX) {
    throw new PlatformError('too_large', `Cannot send an attach frame of ${body.length} bytes`, {
      hint: `A frame holds at most ${FRAME_BYTES_MAX} bytes. Split the data into several frames`,
    });
  }
  const frame = Buffer.allocUnsafe(HEAD_BYTES + body.length);
  frame.writeUInt8(type, 0);
  frame.writeUInt32BE(body.length, 1);
  frame.set(body, HEAD_BYTES);
  return frame;
}

/** Encodes output in as many frames as needed. */
export function framesOf(type: FrameType, bytes: Uint8Array): Buffer {
  if (bytes.length <= FRAME_BYTES_MAX) return encodeFrame(type, bytes);
  const frames: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += FRAME_BYTES_MAX) {
    frames.push(encodeFrame(type, bytes.subarray(at, at + FRAME_BYTES_MAX)));
  }
  return Buffer.concat(frames);
}

/** Splits a byte stream into frames, regardless of chunk boundaries. */
export class FrameDecoder {
  #chunks: Buffer[] = [];
  #bytes = 0;
  /** Bytes needed before parsing again, so that the chunks of a large frame are concatenated only once. */
  #wanted = HEAD_BYTES;

  /** Returns the frames that this chunk completes. Throws `bad_request` for an invalid frame. */
  push(chunk: Uint8Array): readonly Frame[] {
    this.#chunks.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength));
    this.#bytes += chunk.byteLength;
    const frames: Frame[] = [];
    if (this.#bytes < this.#wanted) return frames;
    const [only] = this.#chunks;
    let rest = only !== undefined && this.#chunks.length === 1 ? only : Buffer.concat(this.#chunks);
    this.#wanted = HEAD_BYTES;
    while (rest.length >= HEAD_BYTES) {
      const { type, bytes } = parseHead(rest);
      this.#wanted = HEAD_BYTES + bytes;
      if (rest.length < this.#wanted) break;
      frames.push({ type, payload: rest.subarray(HEAD_BYTES, this.#wanted) });
      rest = rest.subarray(this.#wanted);
      this.#wanted = HEAD_BYTES;
    }
    this.#chunks = rest.length === 0 ? [] : [rest];
    this.#bytes = rest.length;
    return frames;
  }
}

function parseHead(bytes: Buffer): { type: FrameType; bytes: number } {
  const type = bytes.readUInt8(0);
  const length = bytes.readUInt32BE(1);
  if (!isFrameType(type)) {
    throw unreadable(`unknown frame type ${type}`);
  }
  if (length > FRAME_BYTES_MAX) {
    throw unreadable(`a frame of ${length} bytes is too large`, {
      hint: `A frame holds at most ${FRAME_BYTES_MAX} bytes`,
    });
  }
  return { type, bytes: length };
}

/** Calls `handler` for each frame. If a frame is invalid or the handler throws, destroys the stream with the error. */
export function decodeFrames(stream: Readable, handler: (frame: Frame) => void): void {
  const decoder = new FrameDecoder();
  stream.on('data', (chunk: Buffer) => {
    try {
      for (const frame of decoder.push(chunk)) handler(frame);
    } catch (error) {
      stream.destroy(asError(error));
    }
  });
}

export function parseResize(payload: Buffer): Resize {
  const { columns, rows } = parseRecord(payload, 'resize');
  if (!isTerminalLength(columns) || !isTerminalLength(rows)) {
    throw new PlatformError(
      'bad_request',
      'Cannot resize the terminal: columns and rows must be between 1 and 65535',
    );
  }
  return { columns, rows };
}

export function parseExit(payload: Buffer): Exit {
  const { status, signal, warning } = parseRecord(payload, 'exit');
  return {
    status: typeof status === 'number' && Number.isInteger(status) ? status : null,
    signal: typeof signal === 'string' ? signal : null,
    ...(typeof warning === 'string' && { warning }),
  };
}

export function parseRecord(payload: Buffer, what: string): Record<string, unknown> {
  try {
    const value: unknown = JSON.parse(payload.toString('utf8'));
    if (isRecord(value)) return value;
  } catch (cause) {
    throw unreadable(`the ${what} frame is not valid JSON`, { cause });
  }
  throw unreadable(`the ${what} frame is not a JSON object`);
}

function unreadable(why: string, options?: PlatformErrorOptions): PlatformError {
  return new PlatformError('bad_request', `Cannot read the attach stream: ${why}`, options);
}

function isTerminalLength(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= 65_535;
}

function isFrameType(value: number): value is FrameType {
  return value <= FRAME.stderr;
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
