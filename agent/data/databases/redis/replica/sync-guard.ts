/*
 * Redis reconnects by itself, and cannot refuse a full sync, even from a primary whose disk has gone back. So a follower
 * knows its password only from this guard's consent until it has connected.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { writeStamp } from '../../../../../src/data/databases/redis/stamps.ts';
import { messageOf } from '../../../../../src/errors.ts';
import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import type { Order } from '../../../../../src/data/roles/replica-types.ts';
import { keepData } from './keep-data.ts';
import type { ServerState } from './server-state.ts';
import { Upstream } from './upstream.ts';
import type { Login } from './users.ts';

const ASK_AGAIN_MS = 400;
/** Each failed attempt may fill the disk for a moment. */
const KEEP_AGAIN_MS = 30_000;
/** Long enough for the next answer over a slow link. */
const CONSENT_MS = 5_000;
/** Writes may be waiting for the follower, so a step waits this long for the answer. */
const QUICK_MS = 100;

export type FollowOrder = Extract<Order, { tag: 'follow' }>;

/** Consents once the primary has all writes of this copy, or they are kept. Serves one attempt to connect. */
export class SyncGuard implements Disposable {
  problem: string | null = null;
  isKeeping = false;
  readonly #dyno: ReplicaDyno;
  readonly #upstream: Upstream;
  #asksAt = 0;
  #consentsUntil = 0;
  #kept: string | null = null;

  constructor(dyno: ReplicaDyno, login: Login) {
    this.#dyno = dyno;
    this.#upstream = new Upstream(dyno, login);
  }

  async consents(order: FollowOrder, state: ServerState): Promise<boolean> {
    if (this.isKeeping) return false;
    if (!state.isComplete || state.stamp.number === 0 || order.isLossless === true) return true;
    if (this.#kept === writeStamp(state.stamp)) return order.mayRebuild;
    if (performance.now() >= this.#asksAt) await Promise.race([this.#ask(order, state), sleep(QUICK_MS)]);
    return performance.now() < this.#consentsUntil;
  }

  [Symbol.dispose](): void {
    this.#upstream[Symbol.dispose]();
  }

  /** Never rejects. */
  async #ask({ mayRebuild }: FollowOrder, state: ServerState): Promise<void> {
    this.#asksAt = Infinity;
    const lacks = await this.#upstream.lacks(state.stamp).catch(() => null);
    this.#consentsUntil = lacks === false ? performance.now() + CONSENT_MS : 0;
    if (lacks === true && mayRebuild && state.areFilesStill) await this.#keep(state);
    this.#asksAt = performance.now() + (this.problem === null ? ASK_AGAIN_MS : KEEP_AGAIN_MS);
  }

  async #keep({ stamp }: ServerState): Promise<void> {
    this.isKeeping = true;
    try {
      await keepData(this.#dyno, stamp);
      this.#kept = writeStamp(stamp);
      this.problem = null;
    } catch (error) {
      this.problem = `The follower has writes that the primary lacks, and cannot set them aside: ${messageOf(error)}`;
    }
    this.isKeeping = false;
  }
}
