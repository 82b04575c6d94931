import type { Writable } from 'node:stream';

/**
 * Calls `done` when the stream can take more, or has closed and so never drains.
 * @param source also ends the wait by closing
 */
export function whenDrained(stream: Writable, done: () => void, source: Writable = stream): void {
  if (!stream.writableNeedDrain || stream.destroyed || source.destroyed) return done();
  const settle = (): void => {
    stream.off('drain', settle).off('close', settle);
    source.off('close', settle);
    done();
  };
  stream.on('drain', settle).on('close', settle);
  if (source !== stream) source.on('close', settle);
}
