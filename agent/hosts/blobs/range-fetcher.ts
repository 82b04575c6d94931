import type { Logger } from 'pino';
import { messageOf } from '../../../src/errors.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { Pacing } from '../../../src/interfaces/blobs.ts';
import { mustFit } from '../../lib/files/keep-room.ts';
import { openStream, type AskingMesh } from '../../lib/peer-service/ask.ts';
import type { BlobFiles } from './blob-files.ts';
import { blobService } from './blob-service.ts';
import type { PartialBlob, Range } from './partial-blob.ts';
import { failWhenStalled } from '../../lib/waiting/stall.ts';

// Even a slow home uplink delivers some bytes in this time.
const STALL_MS = 5_000;
// With nobody else to ask, wait out a busy disk or a Wi-Fi dropout.
const LAST_PEER_STALL_MS = 30_000;

export type FetchParts = {
  readonly files: BlobFiles;
  readonly mesh: AskingMesh;
  readonly log: Logger;
  /** Changes when a caller joins who is in more of a hurry. */
  readonly pacing: () => Pacing;
  /** Whether all callers can wait for room. */
  readonly isChore: () => boolean;
};

export type FetchJob = {
  readonly id: BlobId;
  readonly blob: PartialBlob;
  /** The peers to ask, the best first. Each call may return more. */
  readonly sources: () => readonly PeerId[];
  readonly peersMax: number;
  readonly signal: AbortSignal;
  readonly onFailure: (reason: string) => void;
};

/** Fills the gaps of a blob from several peers. A peer is asked again until a request to it brings no bytes. */
export class RangeFetcher {
  readonly #parts: FetchParts;
  readonly #job: FetchJob;
  readonly #running = new Map<PeerId, Promise<void>>();
  /** In the order of their latest interruption. */
  readonly #interrupted = new Set<PeerId>();
  readonly #failed = new Set<PeerId>();
  /** Aborts on a failure of this host's disk, where asking another peer would not help. */
  readonly #diskFault = new AbortController();

  constructor(parts: FetchParts, job: FetchJob) {
    this.#parts = parts;
    this.#job = job;
  }

  /** Resolves when the blob is whole, no peer is left or the signal aborts. Throws only faults of the local disk. */
  async run(): Promise<void> {
    this.#assign();
    while (this.#running.size > 0) await Promise.all(this.#running.values());
    this.#diskFault.signal.throwIfAborted();
  }

  #usable(): readonly PeerId[] {
    const steady = this.#job.sources().filter((peer) => !this.#interrupted.has(peer));
    return [...steady, ...this.#interrupted].filter((peer) => !this.#failed.has(peer));
  }

  #assign(): void {
    const { blob, peersMax, signal } = this.#job;
    if (signal.aborted || this.#diskFault.signal.aborted) return;
    for (const peer of this.#usable()) {
      if (this.#running.size >= peersMax) return;
      const range = this.#running.has(peer) ? null : blob.claim(peer);
      if (range !== null) this.#running.set(peer, this.#attempt(peer, range));
    }
  }

  async #attempt(peer: PeerId, range: Range): Promise<void> {
    const { id, onFailure } = this.#job;
    const signal = AbortSignal.any([this.#job.signal, this.#diskFault.signal, range.taken.signal]);
    const offset = range.from;
    try {
      await this.#receive(peer, range, signal);
    } catch (err) {
      this.#interrupted.delete(peer);
      this.#interrupted.add(peer);
      if (signal.aborted) return;
      if (range.from === offset) this.#failed.add(peer);
      onFailure(messageOf(err));
      this.#parts.log.debug({ blob: id, peer, offset, err }, 'blob source failed');
    } finally {
      range.peer = null;
      this.#running.delete(peer);
      this.#assign();
    }
  }

  async #receive(peer: PeerId, range: Range, signal: AbortSignal): Promise<void> {
    const { id, blob } = this.#job;
    const { mesh, files, pacing } = this.#parts;
    const withinMs = this.#usable().length > 1 ? STALL_MS : LAST_PEER_STALL_MS;
    const isPaced = pacing() === 'all';
    const request = {
      id,
      offset: range.from,
      ...(isPaced && { isPaced }),
      ...(blob.size === null ? {} : { end: range.to }),
    };
    const { reply, channel } = await openStream(mesh, peer, blobService, request, { withinMs, signal });
    try {
      blob.learnSize(reply.size, peer);
      const need = { action: 'download a stack or slug', dir: files.dir, bytes: blob.missingBytes, blob: id };
      if (this.#parts.isChore()) await this.#onDisk(mustFit({ ...need, isChore: true }));
      await this.#onDisk(files.mustHaveRoom(blob.missingBytes));
      this.#assign();
      for await (const chunk of failWhenStalled(withinMs)(channel)) {
        await this.#onDisk(blob.write(range, peer, chunk, pacing() !== 'none'));
        if (range.from === range.to) break;
        // The next request gets the rest at full speed.
        if (isPaced && pacing() !== 'all') return;
      }
      if (range.from < range.to) throw new Error('the transfer ended early');
    } finally {
      channel.destroy();
    }
  }

  async #onDisk(work: Promise<void>): Promise<void> {
    await work.catch((error: unknown) => this.#diskFault.abort(error));
    this.#diskFault.signal.throwIfAborted();
  }
}
