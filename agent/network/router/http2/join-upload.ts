import type { Http2Stream } from 'node:http2';
import { readInto } from '../io/socket-internals.ts';
import { PIECE, TurnInput } from '../io/turn-input.ts';

/** Smaller bodies stay in Node's stream. */
const LARGE_BYTES = 64 * 1024;

/**
 * Once a body is large, reads it into shared memory instead of a new buffer for each TLS record. Pausing the stream still
 * closes its window.
 * @param deliver gets borrowed bytes, in order with the stream's `data` events and before its `end`
 * @param onBytes told of all bytes that arrive in this way
 */
export function joinUpload(
  stream: Http2Stream,
  deliver: (data: Buffer) => void,
  onBytes: (bytes: number) => void,
): void {
  let received = 0;
  stream.on('data', function count({ length }: Buffer) {
    received += length;
    if (received < LARGE_BYTES) return;
    stream.off('data', count);
    const input = new TurnInput(deliver);
    readInto(stream, PIECE, (bytes) => {
      onBytes(bytes);
      if (stream.readableLength > 0) return stream.push(Buffer.from(PIECE.subarray(0, bytes)));
      input.add(bytes);
      return !stream.isPaused();
    });
    stream.prependOnceListener('end', () => input.flush());
    // A stream that has been given nothing still waits for its last read, and would not open the window again.
    const reopen = (): void => {
      // oxlint-disable-next-line no-underscore-dangle -- Node's name
      if (stream.readableLength === 0 && !stream.closed && !stream.isPaused()) stream._read(0);
    };
    // It may resume with bytes left, and is empty only after their `data` events.
    stream.on('resume', reopen).on('data', reopen);
    reopen();
  });
}
