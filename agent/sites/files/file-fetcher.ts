/*
 * How a site gets a file, with three requests:
 *
 * 1. The outline, which lists the groups of the file's chunk list.
 * 2. The groups that no similar local file has. The site now has the whole chunk list.
 * 3. The chunks that no similar local file has.
 *
 * Steps 2 and 3 each fill a draft, which survives cuts and reboots. The site then packs the content into a blob, but only
 * if it has the SHA-256 that the order names.
 */
import { createHash } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { pipeline, Readable } from 'node:stream';
import type { BlobId } from '../../../src/ids.ts';
import type { LocalBlob } from '../../../src/interfaces/site-files.ts';
import { badTransfer } from '../../../src/sites/files/file-service.ts';
import { groupsOf } from '../../../src/sites/files/groups.ts';
import { HashList } from '../../../src/sites/files/hash-list.ts';
import type { SiteFile } from '../../../src/sites/files/shipment.ts';
import { createSteadyZstd } from '../../lib/archives/steady-zstd.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { unlessAborted } from '../../lib/waiting/unless-aborted.ts';
import { askOffice, type Sender } from './ask-office.ts';
import { readContent } from './blob-content.ts';
import { Draft } from './draft.ts';
import type { FileCache } from './file-cache.ts';
import { learnBlob, sourcesFor } from './local-sources.ts';

/** Each download adds to the uplink's queue. With two for each caller, a large image leaves a turn to other apps. */
const [DOWNLOADS_MAX, DOWNLOADS_PER_CALL] = [3, 2];
/** Enough for a layer of 40 GB. */
const [OUTLINE_BYTES_MAX, LIST_BYTES_MAX] = [2 * 1024 ** 2, 128 * 1024 ** 2];

type Job = {
  readonly office: Sender;
  readonly file: SiteFile;
  readonly similar: readonly BlobId[];
  readonly signal: AbortSignal;
};

export class FileFetcher {
  readonly #cache: FileCache;
  readonly #downloads = new Semaphore(DOWNLOADS_MAX);
  /** By sum, because apps share layers, and a draft must have one writer. */
  readonly #running = new Map<string, Promise<BlobId>>();

  constructor(cache: FileCache) {
    this.#cache = cache;
  }

  /** @returns the local blobs, by the office's ids */
  async fetch(
    office: Sender,
    files: readonly SiteFile[],
    similar: readonly BlobId[],
    signal: AbortSignal,
  ): Promise<ReadonlyMap<BlobId, LocalBlob>> {
    const cache = this.#cache;
    const held = await Promise.all(files.map((file) => cache.renew(file)));
    const changed = [...new Set(similar)].filter((blob) => !held.includes(blob));
    if (held.includes(null)) for (const blob of changed) await learnBlob(cache, blob, signal);
    const local = new Map<BlobId, LocalBlob>();
    const turns = new Semaphore(DOWNLOADS_PER_CALL);
    const failed = new AbortController();
    const until = AbortSignal.any([signal, failed.signal]);
    const obtain = async (file: SiteFile): Promise<void> => {
      const id = await this.#obtain({ office, file, similar: changed, signal: until });
      local.set(file.blob, { id, bytes: (await stat(cache.parts.blobs.path(id))).size });
    };
    await Promise.all(
      // A derived signal, because Node warns about many listeners on one.
      files.map((file) =>
        turns
          .run(AbortSignal.any([until]), () => obtain(file))
          .catch((error: unknown) => failed.abort(error)),
      ),
    );
    until.throwIfAborted();
    return local;
  }

  async #obtain(job: Job): Promise<BlobId> {
    const { file, signal } = job;
    for (let other; (other = this.#running.get(file.sum)) !== undefined;)
      await unlessAborted(Promise.allSettled([other]), signal);
    const running = this.#cache
      .renew(file)
      .then((held) => held ?? this.#downloads.run(signal, () => this.#download(job)))
      .finally(() => this.#running.delete(file.sum));
    this.#running.set(file.sum, running);
    return await running;
  }

  async #download(job: Job): Promise<BlobId> {
    const { office, file, similar, signal } = job;
    const { sum } = file;
    const cache = this.#cache;
    // This comes first even when resuming, so that a retry without an uplink does not read the whole draft.
    const list = await this.#fetchList(job, await fetchOutline(job));
    {
      await using draft = await Draft.open(cache.path(sum, 'draft'), list, signal);
      for await (const source of sourcesFor(cache, file, similar, signal)) {
        if (draft.isComplete) break;
        await draft.copyFrom(source);
      }
      await draft.download((runs) => askOffice(office, { sum, what: 'chunks', runs }, signal));
    }
    const content = Readable.from(this.#verified(job));
    // The write throws the pipeline's error.
    const { id } = await cache.parts.blobs.write(
      file.isPacked ? pipeline(content, createSteadyZstd(), () => {}) : content,
    );
    await cache.note({ ...file, blob: id });
    await cache.remove(sum, 'draft', 'draft-list');
    return id;
  }

  async #fetchList({ office, file, similar, signal }: Job, outline: HashList): Promise<HashList> {
    const { sum } = file;
    const path = this.#cache.path(sum, 'draft-list');
    await using draft = await Draft.open(path, outline, signal);
    for await (const { list } of sourcesFor(this.#cache, file, similar, signal)) {
      if (draft.isComplete) break;
      await draft.copyFrom({ list: groupsOf(list), read: () => [list.bytes] });
    }
    await draft.download((runs) => askOffice(office, { sum, what: 'groups', runs }, signal));
    const list = new HashList(await readFile(path));
    if (list.totalBytes !== file.contentBytes)
      throw badTransfer('the file does not have the size that the order names');
    await this.#cache.write(sum, 'list', list.bytes);
    return list;
  }

  async *#verified({ file, signal }: Job): AsyncGenerator<Buffer> {
    const sum = createHash('sha256');
    for await (const piece of readContent(this.#cache.path(file.sum, 'draft'), false, signal)) {
      sum.update(piece);
      yield piece;
    }
    // The draft stays, so that a retry does not download it all again. Each of its chunks is checked then.
    if (sum.digest('hex') !== file.sum)
      throw badTransfer('the file does not have the hash that the order names');
  }
}

async function fetchOutline({ office, file, signal }: Job): Promise<HashList> {
  let bytes = Buffer.alloc(0);
  for await (const more of askOffice(office, { sum: file.sum, what: 'outline', runs: [] }, signal)) {
    bytes = Buffer.concat([bytes, more]);
    if (bytes.length > OUTLINE_BYTES_MAX) throw badTransfer('the file is too large');
  }
  if (bytes.length === 0 && file.contentBytes > 0) throw badTransfer('the link was cut');
  const outline = new HashList(bytes);
  if (outline.totalBytes > LIST_BYTES_MAX) throw badTransfer('the file is too large');
  return outline;
}
