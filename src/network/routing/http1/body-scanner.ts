/** A repair to chunk framing: either drop the byte at `at`, or insert a missing CR before it. */
export type Mend = { readonly at: number; readonly isLeftOut: boolean };

/** Finds the end of a body in a byte stream, so that the bytes can be forwarded without re-encoding. */
export interface BodyScanner {
  /** The body's last byte has been seen. */
  readonly isDone: boolean;
  /** The body ends only when the connection closes. */
  readonly endsWithConnection: boolean;
  /** The framing error, if any. Nothing after it may be forwarded. */
  readonly error: string | null;
  /** Repairs found by the last `push`, in order, or null if there were none. */
  readonly mends: readonly Mend[] | null;
  /**
   * @param emit receives each piece of content without its framing
   * @returns the offset in `buffer` where the body ends, or the buffer's length if the body continues
   */
  push(buffer: Buffer, from: number, emit?: (content: Buffer) => void): number;
}

const CR = Buffer.from('\r');

/** Returns the bytes from `from` to `end` with the repairs applied. */
export function mendBody(buffer: Buffer, from: number, end: number, mends: readonly Mend[]): Buffer {
  const pieces: Buffer[] = [];
  let at = from;
  for (const mend of mends) {
    pieces.push(buffer.subarray(at, mend.at));
    if (!mend.isLeftOut) pieces.push(CR);
    at = mend.at + (mend.isLeftOut ? 1 : 0);
  }
  return Buffer.concat([...pieces, buffer.subarray(at, end)]);
}
