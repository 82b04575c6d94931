/*
 * All channels to a peer share one TCP connection, so probes and lease votes wait behind the bytes in flight. A
 * channel's own window would delay them for many seconds on a slow link. Here the reader confirms each piece with a byte.
 */
import { Duplex, PassThrough, Readable, type Writable } from 'node:stream';

const PIECE_BYTES = 16 * 1024;
/** Fills 10 Mbit/s at a round trip of 100 ms, and delays other traffic by 2 s at 500 kbit/s. */
const WINDOW_BYTES = 8 * PIECE_BYTES;

/** A stream that emits `chunks` no faster than the reader's confirmations are written to it. */
export function paced(chunks: AsyncIterable<Uint8Array>): Duplex {
  const confirmations = new PassThrough();
  const readable = Readable.from(withinWindow(chunks, confirmations[Symbol.asyncIterator]()), {
    objectMode: false,
  });
  const stream = new Duplex({
    read: () => void readable.resume(),
    write: (chunk: Uint8Array, _encoding, done) => void confirmations.write(chunk, done),
    destroy(error, done) {
      confirmations.destroy();
      readable.destroy();
      done(error);
    },
  });
  readable.on('data', (chunk) => stream.push(chunk) || readable.pause());
  readable.on('end', () => stream.push(null)).on('error', (error) => stream.destroy(error));
  return stream;
}

/** The reader's side of `paced`. */
export async function* confirming(
  chunks: AsyncIterable<Uint8Array>,
  sender: Writable,
): AsyncGenerator<Uint8Array> {
  let unconfirmed = 0;
  for await (const chunk of chunks) {
    unconfirmed += chunk.length;
    if (unconfirmed >= PIECE_BYTES) sender.write(Buffer.alloc(Math.floor(unconfirmed / PIECE_BYTES)));
    unconfirmed %= PIECE_BYTES;
    yield chunk;
  }
}

async function* withinWindow(
  chunks: AsyncIterable<Uint8Array>,
  confirmations: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let room = WINDOW_BYTES;
  for await (let rest of chunks) {
    while (rest.length > 0) {
      if (room === 0) {
        const confirmed = await confirmations.next();
        if (confirmed.done === true) throw new Error('The reader closed the stream');
        room = confirmed.value.length * PIECE_BYTES;
      }
      const part = rest.subarray(0, room);
      rest = rest.subarray(part.length);
      room -= part.length;
      yield part;
    }
  }
}
