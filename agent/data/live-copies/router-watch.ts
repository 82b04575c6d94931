import { once } from 'node:events';
import { connect } from 'node:tls';
import type { PeerId } from '../../../src/ids.ts';
import { publicKeyOf } from '../../../src/ledger/signing.ts';
import { portTarget } from '../../../src/peer/routes/reach.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import { parsePlace } from '../../../src/place.ts';

const AGAIN_MS = 2_000;
const ANSWER_MS = 4_000;

type Probe = { readonly hasAnswered: boolean; readonly nextAt: number };

/** Tells a host that has only lost its agent from one that is silent. */
export class RouterWatch {
  readonly #state: () => PeerState;
  readonly #probes = new Map<PeerId, Probe>();

  constructor(state: () => PeerState) {
    this.#state = state;
  }

  /** The latest result. Calls keep it fresh. */
  answers(peer: PeerId): boolean {
    const last = this.#probes.get(peer) ?? { hasAnswered: false, nextAt: 0 };
    const lateMs = performance.now() - last.nextAt;
    if (lateMs < 0) return last.hasAnswered;
    const hasAnswered = last.hasAnswered && lateMs < ANSWER_MS;
    this.#probes.set(peer, { hasAnswered, nextAt: Infinity });
    void this.ask(peer).then((result) =>
      this.#probes.set(peer, { hasAnswered: result, nextAt: performance.now() + AGAIN_MS }),
    );
    return hasAnswered;
  }

  /** An open port proves too little: the kernel accepts for a frozen router, and another host may have got the address. */
  async ask(peer: PeerId): Promise<boolean> {
    const state = this.#state();
    const place = portTarget(state, peer)?.router;
    if (place === undefined) return false;
    // Nobody remembers a silent host's facts through a restart, but hosts normally have the same ports.
    const { port } = state.facts.has(peer) ? place : (parsePlace(state.identity.addrs.proxy) ?? place);
    const socket = connect({ host: place.host, port, rejectUnauthorized: false }).on('error', () => {});
    try {
      await once(socket, 'secureConnect', { signal: AbortSignal.timeout(ANSWER_MS) });
      const { x: key } = socket.getPeerX509Certificate()?.publicKey.export({ format: 'jwk' }) ?? {};
      return key === Buffer.from(publicKeyOf(peer)).toString('base64url');
    } catch {
      return false;
    } finally {
      socket.destroy();
    }
  }
}
