import { PlatformError } from '../../../src/errors.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { blobService } from './blob-service.ts';
import { PartialBlob } from './partial-blob.ts';
import type { PausedDownloads } from './paused-downloads.ts';
import { RangeFetcher, type FetchParts } from './range-fetcher.ts';
import { unlessAborted } from '../../lib/waiting/unless-aborted.ts';

// A home's downlink is a few times as fast as its uplink.
const PEERS_MAX = 4;
// A peer that keeps sharing the blame for a wrong hash is given up too.
const MISMATCHES_MAX = 3;
const DOUBT_MS = 5_000;

type DownloadParts = FetchParts & {
  readonly paused: PausedDownloads;
  /** Returns the blob's size if it is now stored. */
  readonly tryShortcut: (from: readonly PeerId[], signal: AbortSignal) => Promise<number | undefined>;
};

/**
 * One download of a blob, shared by all local callers. Several peers send ranges at once. The hash covers the whole
 * blob, so a mismatch discards all bytes. Peers then send one at a time, which shows whose copy is damaged.
 */
export class BlobDownload {
  readonly #id: BlobId;
  readonly #parts: DownloadParts;
  /** How many mismatches each source took part in. Infinity if it caused one alone. */
  readonly #mismatches = new Map<PeerId, number>();
  readonly #stop = new AbortController();
  readonly done: Promise<number>;
  #blob: PartialBlob | null = null;
  #waiters = 0;
  #lastReason = 'no host has it';

  constructor(id: BlobId, from: readonly PeerId[], parts: DownloadParts) {
    this.#id = id;
    this.#parts = parts;
    this.addSources(from);
    this.done = this.#run();
    // `wait` reports failures. This prevents an unhandled rejection when all callers have already left.
    this.done.catch(() => undefined);
  }

  /** Later callers may know more peers that have the blob. */
  addSources(from: readonly PeerId[]): void {
    for (const peer of from) if (!this.#mismatches.has(peer)) this.#mismatches.set(peer, 0);
  }

  /** Waits for the download. It is cancelled when the last waiting caller aborts. */
  async wait(signal: AbortSignal = this.#stop.signal): Promise<void> {
    this.#waiters += 1;
    try {
      await unlessAborted(this.done, signal);
    } catch (cause) {
      if (cause !== signal.reason) throw cause;
      throw new PlatformError('timeout', `Gave up fetching blob "${this.#id}": ${this.#lastReason}`, {
        cause,
      });
    } finally {
      this.#waiters -= 1;
      if (this.#waiters === 0) this.#stop.abort();
    }
  }

  /** Whether the download was cancelled. It may still be cleaning up. */
  get isStopped(): boolean {
    return this.#stop.signal.aborted;
  }

  get receivedBytes(): number {
    return this.#blob?.sent.values().reduce((sum, bytes) => sum + bytes, 0) ?? 0;
  }

  cancel(): void {
    this.#stop.abort();
  }

  async #run(): Promise<number> {
    const { files, paused, log, tryShortcut } = this.#parts;
    const bytes = await tryShortcut([...this.#mismatches.keys()], this.#stop.signal);
    if (bytes !== undefined) return bytes;
    const blob = paused.take(this.#id) ?? new PartialBlob(await files.create());
    this.#blob = blob;
    let isPaused = false;
    try {
      if (await this.#fill(blob)) {
        await blob.draft.commit();
        log.debug({ blob: this.#id, sent: Object.fromEntries(blob.sent) }, 'blob fetched');
        return blob.draft.bytes;
      }
      // A size that other peers dispute would block every later attempt.
      isPaused = blob.draft.bytes > 0 && !blob.isDisputed;
      throw new PlatformError('unavailable', `Cannot fetch blob "${this.#id}": ${this.#lastReason}`, {
        hint: 'Try again when a host that has the blob is reachable',
      });
    } finally {
      if (isPaused) paused.keep(this.#id, blob);
      else await blob.draft.discard();
    }
  }

  /** Returns whether the blob is now whole and has the right hash. */
  async #fill(blob: PartialBlob): Promise<boolean> {
    for (let peersMax = PEERS_MAX; ; peersMax = 1) {
      await new RangeFetcher(this.#parts, {
        id: this.#id,
        blob,
        peersMax,
        sources: () => [...this.#mismatches].flatMap(([peer, count]) => (count < MISMATCHES_MAX ? peer : [])),
        signal: this.#stop.signal,
        onFailure: (reason) => (this.#lastReason = reason),
      }).run();
      if (blob.missingBytes > 0) return false;
      if ((await blob.draft.digest()) === this.#id) return true;
      await this.#onMismatch(blob);
    }
  }

  async #onMismatch(blob: PartialBlob): Promise<void> {
    const { mesh, log } = this.#parts;
    const peers = [...blob.sent.keys()];
    log.warn({ blob: this.#id, peers }, 'blob has the wrong hash');
    this.#lastReason = 'the received data has the wrong hash';
    for (const peer of peers)
      this.#mismatches.set(peer, peers.length === 1 ? Infinity : (this.#mismatches.get(peer) ?? 0) + 1);
    const doubt = { id: this.#id, offset: blob.draft.bytes, check: true };
    const options = { withinMs: DOUBT_MS, signal: this.#stop.signal };
    await Promise.allSettled(peers.map((peer) => askPeer(mesh, peer, blobService, doubt, options)));
    await blob.reset();
  }
}
