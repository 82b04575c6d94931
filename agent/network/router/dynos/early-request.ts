import type { Timed } from '../io/deadlines.ts';
import type { Inbound } from '../clients/inbound.ts';
import type { Responder } from '../clients/responder.ts';
import type { RouterCore } from '../router-core.ts';

/**
 * Holds a request until the agent sends the first route table, then serves it normally. On a booting host, the router
 * starts listening before it has a table.
 */
export class EarlyRequest implements Responder, Timed {
  readonly dueAt: number;
  readonly #core: RouterCore;
  readonly #inbound: Inbound;
  readonly #client: string;
  readonly #serve: () => Responder | null;
  #next: Responder | null = null;
  #stopHolding: () => void = () => {};

  /** @param serve routes the request; returns null if it has already sent the response */
  constructor(core: RouterCore, inbound: Inbound, client: string, serve: () => Responder | null) {
    this.#core = core;
    this.#inbound = inbound;
    this.#client = client;
    this.#serve = serve;
    this.dueAt = performance.now() + core.settings.holdMs;
    core.deadlines.add(this);
    this.#hold();
  }

  onBody(chunk: Buffer): void {
    this.#next?.onBody(chunk);
  }

  onBodyEnd(): void {
    this.#next?.onBodyEnd();
  }

  onBadBody(): void {
    if (this.#next === null) this.#inbound.destroy();
    else this.#next.onBadBody();
  }

  onClientDrain(): void {
    this.#next?.onClientDrain();
  }

  onGone(): void {
    this.#stop();
    this.#next?.onGone();
  }

  onDue(): void {
    this.#end();
  }

  #hold(): void {
    const onTable = (): void => (this.#core.routes.table === null ? this.#hold() : this.#end());
    this.#stopHolding = this.#core.routes.hold('table', onTable, this.#client);
  }

  #end(): void {
    this.#stop();
    this.#next = this.#serve();
  }

  #stop(): void {
    this.#core.deadlines.delete(this);
    this.#stopHolding();
  }
}
