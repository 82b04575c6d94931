/*
 * Docker closes a program's output two seconds after its exit, which can cut it off for a slow reader. So a script ends its
 * output with a random mark and its last words, and stays until those have arrived.
 */
import { randomUUID } from 'node:crypto';

export const SAID_LENGTH_MAX = 2_000;

/** Splits a script's output at its mark. */
export class MarkedOutput {
  readonly mark: string = `~${randomUUID()}`;
  /** From the mark on, or from what may be its start. */
  #held: Buffer = Buffer.alloc(0);

  /** What has followed the mark so far. Null until the mark has come. */
  get said(): string | null {
    return this.#held.length < this.mark.length ? null : this.#held.toString('utf8', this.mark.length);
  }

  /** @returns the next bytes from before the mark */
  push(chunk: Buffer): Buffer {
    const bytes = this.#held.length > 0 ? Buffer.concat([this.#held, chunk]) : chunk;
    const at = markAt(bytes, this.mark);
    this.#held = bytes.subarray(at, at + this.mark.length + SAID_LENGTH_MAX);
    return bytes.subarray(0, at);
  }
}

/** Where the mark begins, also if its rest is still to come. Otherwise the length. */
function markAt(bytes: Buffer, mark: string): number {
  const whole = bytes.indexOf(mark);
  if (whole >= 0) return whole;
  const end = bytes.subarray(-mark.length).toString('latin1');
  const begun = end.slice(Math.max(0, end.lastIndexOf(mark.charAt(0))));
  return bytes.length - (mark.startsWith(begun) ? begun.length : 0);
}
