import type { AppId, PeerId } from '../../../src/ids.ts';

/** Longer than a long poll for news, in which each reading peer reports its position. */
const FORGET_MS = 90_000;

type Report = { readonly seq: number; readonly at: number };

/** How far the slowest reader on each other peer has come in this peer's logs. */
export class RemoteReaders {
  readonly #apps = new Map<AppId, Map<PeerId, Report>>();

  /** All of the peer's readers have the lines up to `seq`. */
  allReached(peer: PeerId, app: AppId, seq: number): void {
    const reports = this.#apps.get(app) ?? new Map<PeerId, Report>();
    this.#apps.set(app, reports.set(peer, { seq, at: performance.now() }));
  }

  /** One of the peer's readers has them. Others may be further behind. */
  oneReached(peer: PeerId, app: AppId, seq: number): void {
    this.allReached(peer, app, Math.min(seq, this.#apps.get(app)?.get(peer)?.seq ?? seq));
  }

  /** The last line that all readers have, or 0 if none has reported lately. */
  slowest(app: AppId): number {
    const reports = [...(this.#apps.get(app)?.values() ?? [])];
    const seqs = reports.filter(({ at }) => performance.now() - at < FORGET_MS).map(({ seq }) => seq);
    return seqs.length === 0 ? 0 : Math.min(...seqs);
  }

  remove(app: AppId): void {
    this.#apps.delete(app);
  }
}
