import type { Duplex } from 'node:stream';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import type { FileRequest } from '../../../src/sites/files/file-service.ts';
import { encodeFrame } from '../../../src/sites/files/frames.ts';
import type { SiteFile } from '../../../src/sites/files/shipment.ts';
import { Counter } from '../../lib/counter.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';
import type { FileCache } from './file-cache.ts';
import { PacedWriter, SILENCE_MS } from '../../lib/peer-service/paced-writer.ts';
import { Pack } from './pack.ts';

/** Each holds up to 3 MiB. More would only share the office's uplink. */
const SENDS_MAX = 64;
/** Keeps one site from taking all turns. */
const SENDS_PER_SITE_MAX = 8;
/** Leaves half of Node's four threads to the ledger. */
const PACKINGS_MAX = 2;

/** The office's side of downloads. */
export class FileSender {
  readonly #cache: FileCache;
  readonly #packs = new Map<string, Promise<Pack>>();
  readonly #sends = new Semaphore(SENDS_MAX);
  readonly #packings = new Semaphore(PACKINGS_MAX);
  readonly #sendsBySite = new Counter<SiteId | PeerId>();

  constructor(cache: FileCache) {
    this.#cache = cache;
  }

  /** The site learns of a failure, and shows it in its report. */
  async send(site: SiteId | PeerId, file: SiteFile, request: FileRequest, channel: Duplex): Promise<void> {
    const writer = new PacedWriter(channel);
    this.#sendsBySite.add(site);
    try {
      if (this.#sendsBySite.get(site) > SENDS_PER_SITE_MAX)
        throw new PlatformError('rate_limit', 'this site has too many downloads');
      await this.#send(file, request, writer);
    } catch (err) {
      this.#cache.parts.log.warn({ site, blob: file.blob, err }, 'failed to send a file to a site');
      await writer.write(encodeFrame({ tag: 'failed', body: Buffer.from(messageOf(err)) }));
    } finally {
      this.#sendsBySite.remove(site);
    }
    await writer.end();
  }

  /** Frees the memory of loaded packs. */
  forget(): void {
    for (const [sum, pack] of this.#packs) {
      const drop = (): void => void (this.#packs.get(sum) === pack && this.#packs.delete(sum));
      pack.then(drop, drop);
    }
  }

  async #send(file: SiteFile, request: FileRequest, writer: PacedWriter): Promise<void> {
    const pack = await keepingAlive(writer, this.#packOf(file));
    if (pack === null) return;
    const [turn, done] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const left = new AbortController();
    this.#sends
      .run(left.signal, () => {
        turn.resolve();
        return done.promise;
      })
      .catch(turn.reject);
    try {
      await keepingAlive(writer, turn.promise);
      for await (const body of pack.answer(request)) {
        await writer.write(encodeFrame({ tag: 'data', body }));
        if (writer.isOver) return;
      }
    } finally {
      left.abort();
      done.resolve();
    }
  }

  /** Packing goes on if the site's link is cut, so that its next request finds the pack. */
  async #packOf(file: SiteFile): Promise<Pack> {
    const { closing } = this.#cache.parts;
    const make = (): Promise<Pack> =>
      this.#packings.run(closing, () => Pack.make(this.#cache, file, closing));
    const coming =
      this.#packs.get(file.sum) ?? Pack.load(this.#cache, file.sum).then((pack) => pack ?? make());
    this.#packs.set(file.sum, coming);
    let isGood = false;
    try {
      isGood = !(await coming).isDamaged;
    } finally {
      if (!isGood && this.#packs.get(file.sum) === coming) this.#packs.delete(file.sum);
    }
    return await (isGood ? coming : this.#packOf(file));
  }
}

/** @returns null if the site has left */
async function keepingAlive<T>(writer: PacedWriter, work: Promise<T>): Promise<T | null> {
  do {
    const result = await unlessLate(work, SILENCE_MS / 3);
    if (result !== 'late') return result;
    await writer.write(encodeFrame({ tag: 'wait', body: Buffer.alloc(0) }));
  } while (!writer.isOver);
  return null;
}
