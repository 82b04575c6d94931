import { Readable } from 'node:stream';
import { z } from 'zod';
import { cautiousTime } from '../../../../src/hosts/blobs/cautious-clock.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { limitsOf } from '../../../../src/data/wal-history/retention.ts';
import type { Span } from '../../../../src/data/wal-history/span-types.ts';
import type { AppId, PeerId } from '../../../../src/ids.ts';
import { keepsHistory } from '../../../../src/ledger/wal-history/history-duties.ts';
import type { History, HistoryStore } from '../../../../src/ledger/wal-history/history-types.ts';
import type { Now } from '../../../../src/step.ts';
import { askPeer, openStream } from '../../../lib/peer-service/ask.ts';
import { serveStream, type StreamReply } from '../../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../../lib/peer-service/service.ts';
import { idShape } from '../../../lib/peer-service/shapes.ts';
import { within } from '../../../lib/waiting/within.ts';
import { mustReachPeer } from '../backup-service.ts';
import { type Chunks, isPeerAlive, mustBeWritable } from '../parts.ts';
import type { HistoryParts } from './history-parts.ts';
import { readSpan } from './span-files.ts';
import { StoreFiles } from './store-files.ts';
import { readCatalogue, type Round, StoreKeeper } from './store-keeper.ts';
import { isSpared } from '../../../../src/ledger/backups/spared-targets.ts';

const names = { server: idShape<AppId>(), store: z.string() };
const requestShape = z.discriminatedUnion('do', [
  z.object({ do: z.literal(['round', 'catch-up', 'retire', 'delete', 'list']), ...names }),
  z.object({ do: z.literal('read'), ...names, serial: z.number(), at: z.number() }),
]);
type Request = z.infer<typeof requestShape>;
type StoreName = Pick<Request, 'server' | 'store'>;
type Replies = {
  readonly round: Round;
  readonly 'catch-up': null;
  /** Whether the store is gone. */
  readonly retire: boolean;
  readonly delete: boolean;
  readonly list: { readonly spans: readonly Span[]; readonly now: number };
};

const historyService: PeerService<Request> = { name: 'history', request: requestShape, reply: anyReply };
/** A base backup may take longer. It goes on, and the next request waits for it. */
const ROUND_MS = 3_600_000;
const WITHIN_MS = {
  round: ROUND_MS,
  retire: ROUND_MS,
  delete: ROUND_MS,
  'catch-up': 120_000,
  list: 10_000,
} as const;
/** A busy keeper may miss a probe. */
const STALL_MS = 10_000;
/** Time for another peer's op to arrive. */
const ARRIVAL_MS = 5_000;

/** Passes each request for a store to its keeper. */
export class Stores {
  readonly #parts: HistoryParts;
  readonly #keepers = new Map<string, StoreKeeper>();
  #readings: readonly Now[] = [{ wall: Date.now(), mono: performance.now() }];

  constructor(parts: HistoryParts) {
    this.#parts = parts;
  }

  serve(): void {
    serveStream(this.#parts.mesh, historyService, (request) => this.#answer(request));
  }

  /** The wall time, without a recent jump forward. */
  expiryTime(): number {
    const { wall, readings } = cautiousTime(this.#readings, { wall: Date.now(), mono: performance.now() });
    this.#readings = readings;
    return wall;
  }

  async ask<Verb extends keyof Replies>(verb: Verb, name: StoreName): Promise<Replies[Verb]> {
    const { localPeer, mesh, closing } = this.#parts;
    const request: Request = { do: verb, ...name };
    const [peer, withinMs] = [await this.#peerFor(request), WITHIN_MS[verb]];
    if (peer !== localPeer.self)
      return (await askPeer(mesh, peer, historyService, request, {
        withinMs,
        signal: closing,
      })) as Replies[Verb];
    const late = (): Error => new PlatformError('timeout', 'The storage is not responding');
    return (await within(this.#answer(request), withinMs, late)).reply as Replies[Verb];
  }

  async *read(name: StoreName, serial: number, at: number, signal: AbortSignal): Chunks {
    const { localPeer, mesh } = this.#parts;
    const request = { do: 'read', ...name, serial, at } as const;
    const peer = await this.#peerFor(request);
    try {
      if (peer === localPeer.self) yield* (await this.#answer(request)).out ?? [];
      else
        yield* (await openStream(mesh, peer, historyService, request, { withinMs: WITHIN_MS.list, signal }))
          .channel;
    } catch (cause) {
      if (cause instanceof PlatformError) throw cause;
      const host = localPeer.view().members.get(peer)?.name ?? peer;
      throw new PlatformError(
        'unavailable',
        `Cannot read the history on "${host}": a file is damaged, or the connection broke`,
        {
          hint: 'Try again, or try an earlier time. The agent on that host logs the cause',
          cause,
        },
      );
    }
  }

  /** Any peer can read a bucket. In a restored cluster, a directory is on another host than its former keeper. */
  async #peerFor(request: Request): Promise<PeerId> {
    const { keeper: writer, target } = this.#must(request).store;
    const isRead = request.do === 'list' || request.do === 'read';
    if (!isRead) mustBeWritable(this.#parts, target);
    const keeper = isRead && target.type !== 's3' ? target.peer : writer;
    if (isRead && target.type === 's3' && !isPeerAlive(this.#parts, keeper))
      return this.#parts.localPeer.self;
    const { localPeer, closing } = this.#parts;
    const isSettled = (): boolean =>
      !localPeer.peers().some(({ peer, verdict }) => peer === keeper && verdict === 'unreachable');
    await localPeer.when(isSettled, { withinMs: STALL_MS, signal: closing });
    mustReachPeer(this.#parts, keeper);
    return keeper;
  }

  async #answer(request: Request): Promise<StreamReply<unknown>> {
    const { localPeer, closing, log } = this.#parts;
    const hasArrived = (): boolean => {
      const at =
        localPeer
          .view()
          .histories.get(request.server)
          ?.stores.findIndex(({ id }) => id === request.store) ?? -1;
      return request.do === 'round' ? at === 0 && keepsHistory(localPeer.view(), request.server) : at >= 0;
    };
    if (!(await localPeer.when(hasArrived, { withinMs: ARRIVAL_MS, signal: closing }))) throw changed();
    const { history, store } = this.#must(request);
    const files = (): StoreFiles => new StoreFiles(this.#parts, this.#must(request).store);
    const keeper =
      this.#keepers.get(store.id) ??
      new StoreKeeper(this.#parts, request.server, files, () => this.expiryTime());
    this.#keepers.set(store.id, keeper);
    const limits = {
      ...limitsOf(history, store, localPeer.peers()),
      isSpared: isSpared(localPeer.view(), store.target),
    };
    if (request.do === 'round') return { reply: await keeper.round(limits) };
    if (request.do === 'catch-up') return { reply: await keeper.catchUp().then(() => null) };
    if (request.do === 'retire') return { reply: await keeper.retire(limits) };
    if (request.do === 'delete') return { reply: await keeper.retire(null) };
    const { spans } = await (store.keeper === localPeer.self ? keeper.catalogue() : readCatalogue(files()));
    if (request.do !== 'read') return { reply: { spans, now: Date.now() } };
    const span = spans.find(({ serial }) => serial === request.serial);
    if (span === undefined) throw changed();
    const out = Readable.from(readSpan(files(), span, request.at), { objectMode: false });
    return {
      reply: null,
      out: out.on('error', (err) => log.warn({ store: store.id, err }, 'failed to read history')),
    };
  }

  #must(name: StoreName): { readonly history: History; readonly store: HistoryStore } {
    const history = this.#parts.localPeer.view().histories.get(name.server);
    const store = history?.stores.find(({ id }) => id === name.store);
    if (history === undefined || store === undefined) throw changed();
    return { history, store };
  }
}

function changed(): PlatformError {
  return new PlatformError('conflict', 'The history has just moved or expired', {
    hint: 'See `kith pg:history`',
  });
}
