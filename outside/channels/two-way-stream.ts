import { Duplex } from 'node:stream';

/**
 * A duplex stream that can still answer after `for await` has read a request to its end. Node 24.21 allows that for every
 * duplex stream, but 24.24 destroys the stream at that point. A reader that stops early still destroys it.
 */
export class TwoWayStream extends Duplex {
  override async *[Symbol.asyncIterator](): NodeJS.AsyncIterator<Buffer> {
    try {
      yield* this.iterator({ destroyOnReturn: false });
    } finally {
      // The error wakes those who wait to write.
      if (!this.readableEnded) this.destroy(new Error('The reader stopped early'));
    }
  }
}
