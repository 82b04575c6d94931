import type { Duplex } from 'node:stream';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import { Attempt, type AttemptOwner } from '../requests/attempt.ts';
import type { Failure } from '../requests/failures.ts';
import type { Plan } from '../requests/plan.ts';
import type { RouterCore } from '../router-core.ts';
import type { Wire } from '../io/wire.ts';

/**
 * Sends a copy of a request to another dyno while the first attempt's peer is unresponsive. The first response wins.
 * Only for idempotent requests without a body.
 */
export class Hedge implements AttemptOwner {
  readonly attempt: Attempt;
  readonly #plan: Plan;
  readonly #onHeard: () => void;
  readonly #onEnd: () => void;
  #socket: Duplex | null = null;

  /**
   * @param onHeard called when the second dyno responds; the caller should take over the attempt
   * @param onEnd called when the hedge fails
   */
  constructor(core: RouterCore, plan: Plan, target: RouteTarget, onHeard: () => void, onEnd: () => void) {
    this.#plan = plan;
    this.#onHeard = onHeard;
    this.#onEnd = onEnd;
    this.attempt = new Attempt(core, target, core.routes.reservation(target, plan.asker), this);
    this.attempt.start(plan.visit);
  }

  /** The request has been sent. */
  get isSent(): boolean {
    return this.#socket !== null;
  }

  /** Transfers the attempt and its connection to a new owner, with the response still unread. */
  release(owner: AttemptOwner): Duplex | null {
    const socket = this.#socket;
    this.#socket = null;
    this.attempt.owner = owner;
    socket?.off('readable', this.#hear).off('close', this.#onClose);
    return socket;
  }

  end(): void {
    this.#socket?.off('readable', this.#hear).off('close', this.#onClose).destroy();
    this.attempt.end();
  }

  onOpen({ target, connectMs }: Attempt, wire: Wire): void {
    const socket = wire.release();
    this.#socket = socket;
    socket.write(this.#plan.requestHead(target, connectMs ?? 0, true), 'latin1');
    // `readable` consumes nothing, so the next owner reads from the first byte.
    socket.on('readable', this.#hear).on('close', this.#onClose);
  }

  onFailure({ target, isReused }: Attempt, failure: Failure): void {
    this.#plan.onFailure(target, failure, isReused);
    this.end();
    this.#onEnd();
  }

  onDoubt(): void {
    // A request has at most one hedge.
  }

  readonly #hear = (): void => this.#onHeard();

  readonly #onClose = (): void =>
    this.onFailure(this.attempt, this.attempt.target.local ? 'closed' : 'peer-lost');
}
