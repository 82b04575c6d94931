import { createReadStream } from 'node:fs';
import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { Logger } from 'pino';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { Blobs, BlobShortcut, Pacing } from '../../../src/interfaces/blobs.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { matchesId } from '../../lib/files/blob-hash.ts';
import { serveStream, type StreamReply } from '../../lib/peer-service/serve.ts';
import { hasCode } from '../../lib/files/system-calls.ts';
import { Tasks } from '../../lib/waiting/tasks.ts';
import { BlobDownload } from './blob-download.ts';
import { BlobFiles } from './blob-files.ts';
import { offerBlob, serveOffers, type Offer } from './blob-offer.ts';
import { blobService, type BlobReply, type BlobRequest } from './blob-service.ts';
import { PausedDownloads } from './paused-downloads.ts';
import { SharedUplink, type Surroundings } from './shared-uplink.ts';
import { copyTargets } from '../../../src/hosts/blobs/copy-targets.ts';
import { ONE_PLACE } from '../../../src/hosts/nearness/places.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import { Changes } from '../../lib/waiting/changes.ts';

/** Each read of a blob costs a trip to the thread pool. */
const SEND_BYTES = 256 * 1024;

export type BlobStoreOptions = {
  /** DIR/blobs */
  readonly dir: string;
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve' | 'self'>;
  readonly log: Logger;
  /** Writes that would leave less free disk space than this are rejected. */
  readonly freeBytesMin?: number;
  readonly setbacks?: Setbacks;
  readonly surroundings?: Surroundings;
};

const ALL_NEAR: Surroundings = { places: () => ONE_PLACE, others: () => [], holders: () => [] };
const FREE_BYTES_MIN = 512 * 1024 * 1024;
// More concurrent uploads would only share the same uplink. A rejected peer tries another holder.
const UPLOADS_MAX = 16;
// Each push offers its layers again. Reading larger ones would delay it, so they are left to blob-scrub.ts.
const OFFER_CHECK_BYTES_MAX = 16 * 1024 * 1024;
// A backup has a time limit, so after this long its archive takes a full share of the link.
const GIVE_WAY_MS = 30 * 60_000;

/** Opens the blobs of this peer and serves them to others over the services `blob` and `blob-offer`. */
export async function openBlobs(options: BlobStoreOptions): Promise<BlobStore> {
  const { files, found, damaged } = await BlobFiles.open(options.dir, options.freeBytesMin ?? FREE_BYTES_MIN);
  return new BlobStore(options, files, found, damaged);
}

export class BlobStore implements Blobs, AsyncDisposable {
  readonly #files: BlobFiles;
  /** Size in bytes of each complete, durable blob on this peer. */
  readonly #held: Map<BlobId, number>;
  readonly #damaged: Set<BlobId>;
  readonly #mesh: BlobStoreOptions['mesh'];
  readonly #log: Logger;
  readonly #tasks: Tasks;
  readonly #downloads = new Map<BlobId, BlobDownload>();
  readonly #fetches = new Set<{ readonly id: BlobId; readonly pacing: Pacing; readonly isChore: boolean }>();
  readonly #changes = new Changes();
  readonly #paused: PausedDownloads;
  readonly #surroundings: Surroundings;
  readonly #uplink: SharedUplink;
  readonly #checking = new Set<BlobId>();
  readonly #closing = new AbortController();
  #uploads = 0;
  #shortcut: BlobShortcut | null = null;

  constructor(options: BlobStoreOptions, files: BlobFiles, held: Map<BlobId, number>, damaged: Set<BlobId>) {
    this.#damaged = damaged;
    this.#files = files;
    this.#held = held;
    this.#mesh = options.mesh;
    this.#log = options.log;
    this.#tasks = new Tasks(this.#log, options.setbacks);
    this.#paused = new PausedDownloads(this.#tasks);
    this.#surroundings = options.surroundings ?? ALL_NEAR;
    this.#uplink = new SharedUplink({
      ...this.#surroundings,
      mesh: this.#mesh,
      log: this.#log,
      closing: this.#closing.signal,
      download: (id, from, signal) => this.#download(id, from, signal),
      receivedBytes: (id) => this.#downloads.get(id)?.receivedBytes ?? 0,
    });
    serveStream(this.#mesh, blobService, (request) => this.#upload(request));
    serveOffers(this.#mesh, { take: this.#take.bind(this), path: this.path.bind(this) }, this.#tasks);
  }

  /** Every download tries it first. */
  useShortcut(shortcut: BlobShortcut): void {
    this.#shortcut = shortcut;
  }

  has(id: BlobId): boolean {
    return this.#held.has(id);
  }

  list(): readonly BlobId[] {
    return [...this.#held.keys()].filter((id) => !this.#damaged.has(id));
  }

  /**
   * Blobs that do not match their id. They are neither listed nor sent. Each stays until a good copy replaces it: it may
   * be all that is left of a backup, or the slug of an app whose unpacked files are whole.
   */
  get damaged(): ReadonlySet<BlobId> {
    return this.#damaged;
  }

  async verify(id: BlobId, pace?: (bytes: number) => Promise<void>): Promise<boolean> {
    const file = { id, path: this.#files.path(id) };
    if (!this.has(id) || this.#damaged.has(id)) return false;
    // A good copy may have arrived during the slow read.
    if ((await matchesId(file, pace)) || (await matchesId(file)) || !this.has(id)) return this.has(id);
    this.#log.warn({ blob: id }, 'blob is damaged');
    this.#damaged.add(id);
    this.#changes.announce();
    await this.#files.markDamaged(id);
    return false;
  }

  path(id: BlobId): string {
    if (this.has(id)) return this.#files.path(id);
    throw new PlatformError('not_found', `Blob "${id}" is not on this host`);
  }

  async write(
    source: Readable,
    pacing: Pacing = 'none',
  ): Promise<{ readonly id: BlobId; readonly bytes: number }> {
    // The source may fail or be destroyed before the loop reads it. Without a listener, that would crash the agent.
    source.on('error', () => {});
    const draft = await this.#files.create().catch((error: unknown) => {
      source.destroy();
      throw error;
    });
    try {
      for await (const chunk of source as AsyncIterable<Uint8Array | string>) {
        await draft.write(
          typeof chunk === 'string' ? Buffer.from(chunk) : chunk,
          draft.bytes,
          pacing !== 'none',
        );
      }
      const id = await draft.commit();
      this.#add(id, draft.bytes);
      return { id, bytes: draft.bytes };
    } finally {
      await draft.discard();
    }
  }

  async fetch(
    id: BlobId,
    from: readonly PeerId[],
    signal?: AbortSignal,
    pacing: Pacing = 'none',
    isChore: boolean = false,
  ): Promise<void> {
    if (!this.has(id)) await this.#fetch(id, from, signal, pacing, isChore);
    else if (this.#damaged.has(id) && from.length > 0)
      await this.#fetch(id, from, signal, pacing).catch(() => signal?.throwIfAborted());
  }

  /** Like `fetch`, for a peer that will count this copy. A deploy waits for it with a time limit, so it keeps its share of the link. */
  async #take({ id, hasShortcut }: Offer, from: readonly PeerId[], signal: AbortSignal): Promise<void> {
    if (hasShortcut === true) await this.#shortcut?.untilKnown(id, signal);
    if ((this.#held.get(id) ?? 0) <= OFFER_CHECK_BYTES_MAX) await this.verify(id);
    // A stack that replaces another can wait.
    const isChore = this.#shortcut?.knows(id) === true;
    if (!this.has(id) || this.#damaged.has(id)) await this.#fetch(id, from, signal, 'disk', isChore);
  }

  async #fetch(
    id: BlobId,
    from: readonly PeerId[],
    signal: AbortSignal | undefined,
    pacing: Pacing,
    isChore: boolean = false,
  ): Promise<void> {
    const fetch = { id, pacing, isChore };
    using _ = pacing === 'all' ? setTimeout(() => (fetch.pacing = 'disk'), GIVE_WAY_MS).unref() : null;
    this.#fetches.add(fetch);
    await this.#uplink.fetch(id, from, signal).finally(() => this.#fetches.delete(fetch));
  }

  /** Callers share a download, and the most urgent one decides. */
  #pacingOf(id: BlobId): Pacing {
    const isAsked = (pacing: Pacing): boolean =>
      this.#fetches.values().some((each) => each.id === id && each.pacing === pacing);
    return (['none', 'disk'] as const).find(isAsked) ?? 'all';
  }

  async #download(id: BlobId, from: readonly PeerId[], signal?: AbortSignal): Promise<void> {
    // Another caller may have fetched the blob while this one waited for a near peer.
    if (this.has(id) && !this.#damaged.has(id)) return;
    const others = from.filter((peer) => peer !== this.#mesh.self);
    const running = this.#downloads.get(id);
    if (running !== undefined && !running.isStopped) {
      running.addSources(others);
      return running.wait(signal);
    }
    const download = new BlobDownload(id, others, {
      files: this.#files,
      mesh: this.#mesh,
      log: this.#log,
      paused: this.#paused,
      pacing: () => this.#pacingOf(id),
      isChore: () => this.#fetches.values().every((each) => each.id !== id || each.isChore),
      tryShortcut: (peers, stop) => this.#tryShortcut(id, peers, stop),
    });
    this.#downloads.set(id, download);
    const settled = download.done
      .then((bytes) => this.#add(id, bytes))
      .catch((err: unknown) => this.#log.debug({ blob: id, err }, 'failed to fetch blob'))
      .finally(() => {
        if (this.#downloads.get(id) === download) this.#downloads.delete(id);
      });
    await download.wait(signal);
    await settled;
  }

  async #tryShortcut(id: BlobId, from: readonly PeerId[], signal: AbortSignal): Promise<number | undefined> {
    await this.#shortcut
      ?.fetch(id, from, signal)
      .catch((err: unknown) => this.#log.info({ blob: id, err }, 'downloading the whole blob'));
    return this.#damaged.has(id) ? undefined : this.#held.get(id);
  }

  replicate(
    id: BlobId,
    to: readonly PeerId[],
    copies: number | 'all',
    signal: AbortSignal = this.#closing.signal,
  ): Promise<readonly PeerId[]> {
    this.path(id);
    const others = to.filter((peer) => peer !== this.#mesh.self);
    if (copies === 'all') return this.#offer(id, [others], others.length, signal);
    const { places, holders } = this.#surroundings;
    return this.#offer(id, copyTargets(places(), this.#mesh.self, others, holders(id)), copies, signal);
  }

  async #offer(
    id: BlobId,
    groups: readonly (readonly PeerId[])[],
    copies: number,
    signal: AbortSignal,
  ): Promise<readonly PeerId[]> {
    const offer = { id, ...(this.#shortcut?.knows(id) === true && { hasShortcut: true }) };
    for (const peers of groups) {
      const holders = await offerBlob(this.#mesh, offer, peers, copies, signal, this.#log);
      if (holders.length > 0) return holders;
    }
    return [];
  }

  async remove(id: BlobId): Promise<void> {
    if (!this.#held.delete(id)) return;
    this.#damaged.delete(id);
    await this.#files.remove(id);
    this.#changes.announce();
  }

  onChange(handler: () => void): void {
    this.#changes.listen(handler);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const download of this.#downloads.values()) download.cancel();
    this.#closing.abort();
    await Promise.allSettled([...this.#downloads.values()].map(({ done }) => done));
    this.#paused.clear();
    await this.#tasks.settled();
  }

  #add(id: BlobId, bytes: number): void {
    if (!this.#damaged.delete(id) && this.#held.has(id)) return;
    this.#held.set(id, bytes);
    this.#changes.announce();
  }

  #check(id: BlobId): void {
    if (this.#checking.has(id)) return;
    this.#checking.add(id);
    this.#tasks.run('check blob', () => this.verify(id).finally(() => this.#checking.delete(id)));
  }

  #upload({
    id,
    offset,
    end = Infinity,
    check = false,
    isPaced = false,
  }: BlobRequest): StreamReply<BlobReply> {
    const size = this.#held.get(id);
    const name = this.#mesh.nameOf(this.#mesh.self);
    if (size === undefined || this.#damaged.has(id))
      throw new PlatformError('not_found', `Host "${name}" does not have this blob`);
    if (check) this.#check(id);
    if (offset > size || this.#uploads >= UPLOADS_MAX) {
      throw new PlatformError('unavailable', `Host "${name}" cannot send this blob now`);
    }
    if (offset >= Math.min(end, size)) return { reply: { size } };
    const out = createReadStream(this.path(id), {
      start: offset,
      end: Math.min(end, size) - 1,
      highWaterMark: SEND_BYTES,
    });
    this.#uploads += 1;
    this.#tasks.run('serve blob', async () => {
      await finished(out).catch((err: unknown) => {
        this.#log.debug({ blob: id, err }, 'blob upload ended early');
        if (hasCode(err, ['ENOENT', 'EIO'])) this.#check(id);
      });
      this.#uploads -= 1;
    });
    return { reply: { size }, out, isPaced };
  }
}
