import { Transform, Writable, type Duplex } from 'node:stream';
import { FRAME, framesOf } from '../../../../../src/api/dynos/attach-frames.ts';
import { Attachment } from '../../keeper/attachment.ts';
import { Frames } from './frames.ts';

/** Ctrl-D, which a terminal treats as end of input. */
const END_OF_TRANSMISSION = '\u0004';
/** Exceeds what the Engine and the kernel can still have buffered for an exited container. */
const LAST_BYTES_MAX = 16 * 1024 * 1024;

export type HeldStdio = {
  readonly attachment: Attachment;
  /**
   * Buffers the remaining output even if the client is slow. The Engine does not report a container's exit until all
   * its output has been read.
   */
  hurry(): void;
};

/**
 * Holds the Engine's stdio connection to a container or exec command until a client attaches.
 * @param connection raw with a terminal; otherwise stdout and stderr are multiplexed
 * @param isSplit whether the client receives stdout and stderr as separate frames
 */
export function holdStdio(connection: Duplex, isTty: boolean, isSplit: boolean): HeldStdio {
  connection.on('error', () => {});
  const output = outputOf(connection, isTty, isSplit);
  const input = inputOf(connection);
  return {
    attachment: new Attachment(output, input, isTty ? END_OF_TRANSMISSION : null),
    hurry: () => hurry(connection, output),
  };
}

/** The container's stdout and stderr, in arrival order. */
function outputOf(connection: Duplex, isTty: boolean, isSplit: boolean): Transform {
  const output = new Transform({
    transform(data: Buffer, _encoding, done) {
      if (isTty) this.push(data);
      else frames.push(data);
      done();
    },
  });
  const frames = new Frames((bytes, isStderr) => {
    output.push(isSplit ? framesOf(isStderr ? FRAME.stderr : FRAME.data, bytes) : Buffer.from(bytes));
  });
  output.on('error', () => {});
  connection.pipe(output);
  connection.on('close', () => output.end());
  return output;
}

function hurry(connection: Duplex, output: Transform): void {
  connection.unpipe(output);
  connection.on('data', (data: Buffer) => {
    output.write(data);
    if (output.writableLength + output.readableLength < LAST_BYTES_MAX) return;
    // The container is still writing, so restore backpressure.
    connection.removeAllListeners('data');
    connection.pipe(output);
  });
  connection.once('end', () => output.end());
  connection.resume();
}

/** Ending the input only half-closes the connection, because more output may follow. */
function inputOf(connection: Duplex): Writable {
  const input = new Writable({
    write(data: Buffer, _encoding, done) {
      if (connection.writable && !connection.write(data)) connection.once('drain', done);
      else done();
    },
    final(done) {
      connection.end();
      done();
    },
  });
  input.on('error', () => {});
  connection.on('close', () => input.destroy());
  return input;
}
