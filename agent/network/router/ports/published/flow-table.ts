import { shareOf } from '../../../../../src/network/routing/client-of.ts';
import { Counter } from '../../../../lib/counter.ts';
import type { RouterSettings } from '../../settings.ts';
import type { Flow, UdpPort } from './udp-port.ts';

export type KnownFlow = Flow & {
  /** The two ends. */
  readonly name: string;
  /** See `clientOf`. */
  readonly client: string;
  readonly port: Pick<UdpPort, 'send' | 'end'>;
  /** Monotonic ms. */
  activeAt: number;
};

const SWEEP_MS = 5_000;

/**
 * The UDP flows of all published ports. When it is full, a flow whose client has sent only once goes first. A flood of
 * new flows, whose senders anyone can forge, therefore ends no call or game.
 */
export class FlowTable {
  readonly #settings: Pick<RouterSettings, 'flowsMax' | 'briefFlowMs' | 'flowIdleMs'>;
  /** Oldest first. */
  readonly #brief = new Map<string, KnownFlow>();
  readonly #lasting = new Map<string, KnownFlow>();
  readonly #lastingOf = new Counter<string>();
  #lastId = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(settings: Pick<RouterSettings, 'flowsMax' | 'briefFlowMs' | 'flowIdleMs'>) {
    this.#settings = settings;
  }

  get isEmpty(): boolean {
    return this.#brief.size + this.#lasting.size === 0;
  }

  /** Finds the flow of a client's datagram, and marks it as active. */
  use(name: string, now: number): KnownFlow | undefined {
    const flow = this.#lasting.get(name) ?? this.#brief.get(name);
    if (flow === undefined) return undefined;
    flow.activeAt = now;
    if (this.#lastingOf.get(flow.client) < shareOf(this.#settings.flowsMax) && this.#brief.delete(name)) {
      this.#lasting.set(name, flow);
      this.#lastingOf.add(flow.client);
    }
    return flow;
  }

  add(fields: Omit<KnownFlow, 'id'>): KnownFlow {
    const { flowsMax, briefFlowMs } = this.#settings;
    if (this.#brief.size + this.#lasting.size >= flowsMax) {
      const oldest = this.#brief.values().next().value ?? this.#lasting.values().next().value;
      if (oldest !== undefined) this.#end(oldest);
    }
    this.#lastId = (this.#lastId % 0xffff_ffff) + 1;
    const flow = { ...fields, id: this.#lastId };
    this.#brief.set(flow.name, flow);
    this.#timer ??= setInterval(() => this.sweep(performance.now()), Math.min(SWEEP_MS, briefFlowMs)).unref();
    return flow;
  }

  sweep(now: number): void {
    const { briefFlowMs, flowIdleMs } = this.#settings;
    for (const flow of this.#brief.values()) if (now - flow.activeAt >= briefFlowMs) this.#end(flow);
    for (const flow of this.#lasting.values()) if (now - flow.activeAt >= flowIdleMs) this.#end(flow);
    if (!this.isEmpty) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** Ends the flows whose name starts with this text. */
  endAll(prefix: string): void {
    for (const flows of [this.#brief, this.#lasting])
      for (const flow of flows.values()) if (flow.name.startsWith(prefix)) this.#end(flow);
  }

  #end(flow: KnownFlow): void {
    this.#brief.delete(flow.name);
    if (this.#lasting.delete(flow.name)) this.#lastingOf.remove(flow.client);
    flow.port.end(flow);
  }
}
