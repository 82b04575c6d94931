/*
 * Lets a blob cross a place's uplink once, however many hosts there need it at the same moment.
 *
 * 1. A peer fetches from near holders, if there are any.
 * 2. Otherwise it asks the blob's arbiter, a peer of this place that the blob's id selects. The arbiter names the first
 *    peer that asked as the fetcher. It never stores the blob itself.
 * 3. The fetcher downloads the blob. The others wait while it makes progress, then copy from it.
 *
 * A fetcher waits for no other peer, so waits cannot form a cycle. If anything fails, the blob merely crosses again.
 */
import type { Logger } from 'pino';
import { z } from 'zod';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { bestFirst } from '../../../src/hosts/nearness/best-first.ts';
import { areNear, type Places } from '../../../src/hosts/nearness/places.ts';
import { unitOf } from '../../../src/prng.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { blobIdShape, idShape } from '../../lib/peer-service/shapes.ts';

/** What this peer knows of the others. Both lists hold only live peers. */
export type Surroundings = {
  readonly places: () => Places;
  readonly others: () => readonly PeerId[];
  readonly holders: (blob: BlobId) => readonly PeerId[];
  /** Waits briefly for near peers that are neither alive nor known to be down. */
  readonly untilLinked?: (signal: AbortSignal) => Promise<unknown>;
};

type UplinkParts = Surroundings & {
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve' | 'self'>;
  readonly log: Logger;
  readonly closing: AbortSignal;
  readonly download: (id: BlobId, from: readonly PeerId[], signal?: AbortSignal) => Promise<void>;
  readonly receivedBytes: (id: BlobId) => number;
};

/** `failed` lists the fetchers that the asking peer has given up. */
type Claim = { readonly id: BlobId; readonly failed: readonly PeerId[]; readonly isOnlyAsking?: boolean };
type Progress = { readonly isFetching: boolean; readonly bytes: number };

const ASK_MS = 5_000;
const REPORT_MS = 5_000;
/** Longer than a download waits for a silent source. */
const STUCK_MS = 40_000;
const FETCHERS_MAX = 3;
/** How many peers after the arbiter are asked whether they have stood in for it. */
const DEPUTIES_MAX = 3;
const REMEMBERED_MAX = 1_000;

const fetcherService: PeerService<Claim, { readonly fetcher: PeerId | null }> = {
  name: 'blob-fetcher',
  request: z.object({
    id: blobIdShape,
    failed: z.array(idShape<PeerId>()).max(32),
    isOnlyAsking: z.boolean().exactOptional(),
  }),
  reply: z.object({ fetcher: idShape<PeerId>().nullable() }),
};

/** Replies when the download ends, or after `REPORT_MS`. */
const progressService: PeerService<{ readonly id: BlobId }, Progress> = {
  name: 'blob-progress',
  request: z.object({ id: blobIdShape }),
  reply: z.object({ isFetching: z.boolean(), bytes: z.number() }),
};

export class SharedUplink {
  readonly #parts: UplinkParts;
  /** The fetchers that this peer has named as an arbiter, oldest first. */
  readonly #fetchers = new Map<BlobId, PeerId>();
  /** Each begins with the claim, because another peer may ask for progress before the arbiter's reply is here. */
  readonly #turns = new Set<{ readonly id: BlobId; readonly done: Promise<PeerId> }>();

  constructor(parts: UplinkParts) {
    this.#parts = parts;
    serve(parts.mesh, fetcherService, (claim, from) => ({ fetcher: this.#arbitrate(claim, from) }));
    serve(parts.mesh, progressService, ({ id }) => this.#progress(id));
  }

  async fetch(id: BlobId, from: readonly PeerId[], given?: AbortSignal): Promise<void> {
    const { mesh, holders, download, closing } = this.#parts;
    const places = this.#parts.places();
    const isNear = (peer: PeerId): boolean => areNear(places, mesh.self, peer);
    if (from.every(isNear)) return download(id, from, given);
    const signal = given === undefined ? closing : AbortSignal.any([given, closing]);
    await this.#parts.untilLinked?.(signal);
    const near = holders(id).filter(isNear);
    if (near.length > 0 && (await this.#succeeds(id, download(id, near, signal)))) return;
    const failed: PeerId[] = [];
    while (failed.length < FETCHERS_MAX && !signal.aborted) {
      const fetcher = await this.#track(id, this.#takeTurn({ id, failed }, from, signal));
      if (fetcher === mesh.self || (await this.#succeeds(id, this.#copyFrom(fetcher, id, signal)))) return;
      failed.push(fetcher);
    }
    return download(id, from, signal);
  }

  /** Returns the fetcher. If that is this peer, it first downloads the blob. */
  async #takeTurn(claim: Claim, from: readonly PeerId[], signal: AbortSignal): Promise<PeerId> {
    const fetcher = await this.#findFetcher(claim, signal);
    if (fetcher === this.#parts.mesh.self) await this.#parts.download(claim.id, from, signal);
    return fetcher;
  }

  #track(id: BlobId, done: Promise<PeerId>): Promise<PeerId> {
    const turn = { id, done };
    this.#turns.add(turn);
    return done.finally(() => this.#turns.delete(turn));
  }

  async #findFetcher(claim: Claim, signal: AbortSignal): Promise<PeerId> {
    const { mesh, others } = this.#parts;
    const places = this.#parts.places();
    const here = [mesh.self, ...others()].flatMap((peer) =>
      places.get(peer) === places.get(mesh.self) ? { peer } : [],
    );
    const [arbiter = mesh.self, ...deputies] = bestFirst(here, [({ peer }) => unitOf(`${claim.id} ${peer}`)]);
    // The download may have begun before the arbiter's host was up.
    const earlier = await Promise.all(
      deputies
        .slice(0, DEPUTIES_MAX)
        .map((peer) => this.#ask(peer, { ...claim, isOnlyAsking: true }, signal)),
    );
    return earlier.find((peer) => peer !== null) ?? (await this.#ask(arbiter, claim, signal)) ?? mesh.self;
  }

  async #ask(peer: PeerId, claim: Claim, signal: AbortSignal): Promise<PeerId | null> {
    const { mesh, log } = this.#parts;
    if (peer === mesh.self) return this.#arbitrate(claim, peer);
    try {
      return (await askPeer(mesh, peer, fetcherService, claim, { withinMs: ASK_MS, signal })).fetcher;
    } catch (err) {
      log.info({ blob: claim.id, peer, err }, 'failed to ask which near peer fetches a blob');
      return null;
    }
  }

  #arbitrate({ id, failed, isOnlyAsking = false }: Claim, from: PeerId): PeerId | null {
    const named = this.#fetchers.get(id);
    if (named !== undefined && !failed.includes(named)) return named;
    if (isOnlyAsking) return null;
    this.#fetchers.set(id, from);
    const [oldest = id] = this.#fetchers.keys();
    if (this.#fetchers.size > REMEMBERED_MAX) this.#fetchers.delete(oldest);
    return from;
  }

  async #progress(id: BlobId): Promise<Progress> {
    const turns = (): Promise<PeerId>[] =>
      [...this.#turns].flatMap((turn) => (turn.id === id ? [turn.done] : []));
    const due = Promise.withResolvers<void>();
    const timer = setTimeout(due.resolve, REPORT_MS);
    await Promise.race([Promise.allSettled(turns()), due.promise]);
    clearTimeout(timer);
    return { isFetching: turns().length > 0, bytes: this.#parts.receivedBytes(id) };
  }

  async #copyFrom(fetcher: PeerId, id: BlobId, signal: AbortSignal): Promise<void> {
    const { mesh, download } = this.#parts;
    const options = { withinMs: REPORT_MS + ASK_MS, signal };
    let last = { bytes: 0, at: performance.now() };
    while (performance.now() - last.at < STUCK_MS) {
      const { isFetching, bytes } = await askPeer(mesh, fetcher, progressService, { id }, options);
      if (!isFetching) break;
      if (bytes !== last.bytes) last = { bytes, at: performance.now() };
    }
    await download(id, [fetcher], signal);
  }

  async #succeeds(id: BlobId, attempt: Promise<void>): Promise<boolean> {
    try {
      await attempt;
      return true;
    } catch (err) {
      this.#parts.log.info({ blob: id, err }, 'failed to get a blob from a near peer');
      return false;
    }
  }
}
