import type { Duplex } from 'node:stream';
import { copyToSpare, giveBack } from './spares.ts';

/** Copies borrowed bytes into the stream of a TCP or TLS socket. */
export function writeLater(socket: Duplex, bytes: Buffer): boolean {
  const copy = copyToSpare([bytes]);
  // Node calls back once it no longer needs the bytes, even after an error.
  return socket.write(copy, () => giveBack(copy));
}
