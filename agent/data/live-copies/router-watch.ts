import type { PeerId } from '../../../src/ids.ts';

const AGAIN_MS = 2_000;
const ANSWER_MS = 4_000;

type Probe = { readonly hasAnswered: boolean; readonly nextAt: number };

/** Tells a host that has only lost its agent from one that is silent. */
export class RouterWatch {
  readonly #ask: (peer: PeerId) => Promise<boolean>;
  readonly #probes = new Map<PeerId, Probe>();

  constructor(ask: (peer: PeerId) => Promise<boolean>) {
    this.#ask = ask;
  }

  /** The latest result. Calls keep it fresh. */
  answers(peer: PeerId): boolean {
    const last = this.#probes.get(peer) ?? { hasAnswered: false, nextAt: 0 };
    const lateMs = performance.now() - last.nextAt;
    if (lateMs < 0) return last.hasAnswered;
    const hasAnswered = last.hasAnswered && lateMs < ANSWER_MS;
    this.#probes.set(peer, { hasAnswered, nextAt: Infinity });
    void this.#ask(peer).then((result) =>
      this.#probes.set(peer, { hasAnswered: result, nextAt: performance.now() + AGAIN_MS }),
    );
    return hasAnswered;
  }
}
