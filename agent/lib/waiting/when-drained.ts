import type { Writable } from 'node:stream';

/** Calls `done` when the stream can take more, or has closed and so never drains. */
export function whenDrained(stream: Writable, done: () => void): void {
  if (!stream.writableNeedDrain || stream.destroyed) return done();
  const settle = (): void => {
    stream.off('drain', settle).off('close', settle);
    done();
  };
  stream.on('drain', settle).on('close', settle);
}
