import type { Writable } from 'node:stream';

/** Aborts when the stream closes, as a response does when its client leaves. */
export function closeSignal(stream: Writable): AbortSignal {
  const closed = new AbortController();
  stream.once('close', () => closed.abort());
  return closed.signal;
}
