import type { BodyScanner } from './body-scanner.ts';
import { ChunkedScanner } from './chunked-scanner.ts';
import type { BodyLength } from './http-syntax.ts';

/**
 * Creates the scanner for a body's framing. A `close` body ends when the connection closes.
 * @param mayMend whether to repair harmless chunk errors; no message may follow a repaired one
 */
export function scanBody(length: BodyLength, mayMend = false): BodyScanner {
  if (length === 'chunked') return new ChunkedScanner(mayMend);
  return length === 'close' ? new EndlessScanner() : new LengthScanner(length);
}

class LengthScanner implements BodyScanner {
  readonly endsWithConnection = false;
  readonly mends = null;
  readonly error = null;
  #left: number;

  constructor(bytes: number) {
    this.#left = bytes;
  }

  get isDone(): boolean {
    return this.#left === 0;
  }

  push(buffer: Buffer, from: number, emit?: (content: Buffer) => void): number {
    const end = Math.min(buffer.length, from + this.#left);
    this.#left -= end - from;
    if (emit !== undefined && end > from) emit(buffer.subarray(from, end));
    return end;
  }
}

class EndlessScanner implements BodyScanner {
  readonly endsWithConnection = true;
  readonly mends = null;
  readonly error = null;
  readonly isDone = false;

  push(buffer: Buffer, from: number, emit?: (content: Buffer) => void): number {
    if (emit !== undefined && buffer.length > from) emit(buffer.subarray(from));
    return buffer.length;
  }
}
