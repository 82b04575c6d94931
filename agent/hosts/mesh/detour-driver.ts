import type { Logger } from 'pino';
import type { PeerId } from '../../../src/ids.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import type { Circuit } from './circuit.ts';
import { type DetoursEffect, type DetoursEvent, nextAskAt, startDetours, stepDetours } from './detours.ts';

/**
 * Timeout per relay, sized for a handshake with a busy host. A relay that cannot reach the peer reports that within
 * milliseconds.
 */
const ASK_MS = 12_000;

/** Performs the effects of `stepDetours`. A connection is not yet a link, so retries continue until the `up` event. */
export class DetourDriver {
  readonly #circuit: Circuit;
  readonly #expectsDirect: (peer: PeerId) => Promise<boolean>;
  readonly #tasks: Tasks;
  readonly #log: Logger;
  readonly #asking = new Set<PeerId>();
  readonly #stopped = new AbortController();
  #state: ReturnType<typeof startDetours>;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    self: PeerId,
    circuit: Circuit,
    expectsDirect: (peer: PeerId) => Promise<boolean>,
    tasks: Tasks,
    log: Logger,
  ) {
    this.#expectsDirect = expectsDirect;
    this.#circuit = circuit;
    this.#tasks = tasks;
    this.#log = log;
    this.#state = startDetours(self);
  }

  step(event: DetoursEvent): void {
    if (this.#stopped.signal.aborted) return;
    const now = performance.now();
    const { state, effects } = stepDetours(this.#state, event, now, Math.random);
    this.#state = state;
    for (const effect of effects)
      if (!this.#asking.has(effect.peer)) this.#tasks.run('ask relays', () => this.#ask(effect));
    clearTimeout(this.#timer);
    const at = nextAskAt(state);
    if (at !== Infinity)
      this.#timer = setTimeout(() => this.step({ tag: 'tick' }), Math.max(0, at - now)).unref();
  }

  stop(): void {
    this.#stopped.abort();
    clearTimeout(this.#timer);
  }

  async #ask({ peer, relays }: DetoursEffect): Promise<void> {
    this.#asking.add(peer);
    // A relayed link costs three hosts' time. If a direct one soon replaces it, it only delays the other handshakes.
    const isNeedless = await this.#expectsDirect(peer);
    for (const relay of relays) {
      if (isNeedless || !this.#state.lost.has(peer)) break;
      try {
        const signal = AbortSignal.any([this.#stopped.signal, AbortSignal.timeout(ASK_MS)]);
        await this.#circuit.dial(peer, relay, signal);
        break;
      } catch (err) {
        this.#log.debug({ peer, relay, err }, 'relayed dial failed');
      }
    }
    this.#asking.delete(peer);
  }
}
