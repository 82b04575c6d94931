import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import type { Logger } from 'pino';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { StoredDump } from '../../../src/ledger/addons/addon-types.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';

/** Copies on other peers. If this peer dies, the peer that takes over needs the dump. */
const COPIES = 1;
const COPY_MS = 60 * 60_000;

export type LastDumpsParts = {
  readonly blobs: Blobs;
  /** Live peers that report holding the blob. */
  readonly holders: (blob: BlobId) => readonly PeerId[];
  /** Other peers that are alive. */
  readonly others: () => readonly PeerId[];
  readonly log: Logger;
};

/** Stores the final dumps of destroyed add-ons as blobs. The ledger determines how long they are kept. */
export class LastDumps {
  readonly #parts: LastDumpsParts;

  constructor(parts: LastDumpsParts) {
    this.#parts = parts;
  }

  /** Resolves once the dump is durable on this peer and, if possible, on one other. */
  async store(dump: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<StoredDump> {
    const { blobs, others, log } = this.#parts;
    const { id, bytes } = await blobs.write(Readable.from(dump, { objectMode: false }));
    const within = AbortSignal.any([signal, AbortSignal.timeout(COPY_MS)]);
    try {
      await blobs.replicate(id, others(), COPIES, within);
    } catch (err) {
      signal.throwIfAborted();
      log.warn({ blob: id, err }, 'failed to copy an add-on dump to another peer');
    }
    return { archive: id, bytes };
  }

  async open({ archive }: StoredDump, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const { blobs, holders } = this.#parts;
    if (!blobs.has(archive)) {
      const from = holders(archive);
      if (from.length === 0) {
        throw new PlatformError('unavailable', "No live host has the add-on's data", {
          hint: 'Check `kith peers`. The restore continues when a host with the data is back',
        });
      }
      await blobs.fetch(archive, from, signal);
    }
    // A caller that never reads must not leave the file open.
    return { [Symbol.asyncIterator]: () => createReadStream(blobs.path(archive))[Symbol.asyncIterator]() };
  }
}
