import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

/** A socket that can ignore write errors. See `hearOut`. */
export class PatientSocket extends Socket {
  isHeardOut = false;

  override _write(chunk: unknown, encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    // oxlint-disable-next-line no-underscore-dangle -- Node's name
    super._write(chunk, encoding, this.isHeardOut ? () => done() : done);
  }

  override _writev(
    chunks: { chunk: unknown; encoding: BufferEncoding }[],
    done: (error?: Error | null) => void,
  ): void {
    // oxlint-disable-next-line no-underscore-dangle -- Node's name
    super._writev?.(chunks, this.isHeardOut ? () => done() : done);
  }
}

/**
 * Sets whether write errors on a dyno's socket are ignored. A dyno may reject a request and close before the upload
 * ends. Node discards unread input when a write fails, which would lose that response. The read side still reports the
 * close.
 */
export function hearOut(socket: Duplex, isHeardOut: boolean): void {
  if (socket instanceof PatientSocket) socket.isHeardOut = isHeardOut;
}
