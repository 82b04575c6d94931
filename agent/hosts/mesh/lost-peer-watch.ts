import type { PeerId } from '../../../src/ids.ts';
import { placeOfMultiaddr } from '../../../src/place.ts';
import { probePort } from './probe-port.ts';

const EVERY_MS = 1_000;
/** Probing stops once a peer has been lost for this long. The dialer keeps retrying. */
const LOST_MS_MAX = 3_600_000;

export type Lost = { readonly peer: PeerId; readonly addrs: readonly string[]; readonly lostAt: number };

/**
 * Probes one address of a lost member every second, to notice quickly when the network recovers. A dial that started
 * during the outage waits for TCP's next retransmission, which can take as long again as the outage. A new probe
 * succeeds immediately.
 */
export class LostPeerWatch {
  readonly #lost: () => readonly Lost[];
  readonly #onAnswer: (peer: PeerId) => void;
  #turn = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(lost: () => readonly Lost[], onAnswer: (peer: PeerId) => void) {
    this.#lost = lost;
    this.#onAnswer = onAnswer;
  }

  /** Probes until no peer is lost. Call whenever a peer may have been lost. */
  watch(): void {
    if (this.#timer !== undefined || this.#away().length === 0) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      void this.#knock().finally(() => this.watch());
    }, EVERY_MS).unref();
  }

  stop(): void {
    clearTimeout(this.#timer);
    // Leave the timer set so that `watch` does nothing from now on.
    this.#timer ??= setTimeout(() => undefined, 0).unref();
  }

  async #knock(): Promise<void> {
    const places = this.#away().flatMap(({ peer, addrs }) =>
      addrs.flatMap((addr) => {
        const place = addr.includes('/p2p-circuit') ? null : placeOfMultiaddr(addr);
        return place === null ? [] : [{ peer, place }];
      }),
    );
    this.#turn += 1;
    const next = places[this.#turn % Math.max(1, places.length)];
    if (next === undefined) return;
    const { peer, place } = next;
    if ((await probePort(place.host, place.port, EVERY_MS)) === 'open') this.#onAnswer(peer);
  }

  #away(): readonly Lost[] {
    const now = performance.now();
    return this.#lost().filter(({ lostAt }) => now - lostAt < LOST_MS_MAX);
  }
}
