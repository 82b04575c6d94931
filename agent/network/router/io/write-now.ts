import { writeSync } from 'node:fs';
import type { Duplex } from 'node:stream';

/** Whether bytes that bypass the stream stay in order. A destroyed socket's descriptor may belong to another. */
export function isClear(socket: Duplex): boolean {
  return socket.writable && socket.writableLength === 0;
}

/**
 * Returns how many bytes the kernel took. The caller gives the rest to the stream, which waits if the socket is full,
 * and closes it after any other error.
 * @param descriptor from `descriptorOf`; it never blocks
 */
export function writeNow(descriptor: number, bytes: Buffer, start: number, length: number): number {
  if (descriptor === -1) return 0;
  try {
    return writeSync(descriptor, bytes, start, length);
  } catch {
    return 0;
  }
}
