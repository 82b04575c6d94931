import { setMaxListeners } from 'node:events';
import type { Duplex } from 'node:stream';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import {
  LANE_SILENT_MS,
  SPARE_LANES_MAX,
  toHome,
  VISITORS_MAX,
  type PassedVisitor,
  type ToEntrance,
} from '../../../src/sites/entrance/protocol.ts';
import { carry } from '../../lib/carry.ts';
import { readHead } from '../../lib/peer-service/read-head.ts';
import { sendJson } from '../../lib/processes/json-lines.ts';

const RETRY: BackOff = { firstMs: 250, maxMs: 10_000 };
/** For this long after a visit, more lanes are ready than the usual one. */
const BUSY_MS = 60_000;
const BUSY_SPARE_LANES = 4;

type Parts = {
  /** `signal` destroys the lane. */
  readonly openLane: (signal: AbortSignal) => Promise<Duplex>;
  /** Returns the connection that serves this visitor. */
  readonly admit: (visitor: PassedVisitor) => Promise<Duplex>;
  readonly onFailure: (cause: unknown) => void;
  readonly onSuccess: () => void;
};

/** At a home host: keeps spare lanes to one entrance, and serves the visitors that arrive on them. */
export class HomeLanes implements Disposable {
  readonly #parts: Parts;
  readonly #ended = new AbortController();
  #isChosen = false;
  /** Includes lanes that are still opening. */
  #spare = 0;
  #visitors = 0;
  #lastVisit = { at: -Infinity, waiting: 0 };
  #failures = 0;
  #retry: NodeJS.Timeout | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    setMaxListeners(0, this.#ended.signal);
  }

  /** When another host takes over, this one keeps serving its current visitors until they leave. */
  setChosen(isChosen: boolean): void {
    if (this.#isChosen && !isChosen) this.#succeed();
    this.#isChosen = isChosen;
    this.#refill();
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#retry);
    this.#ended.abort();
  }

  get #wanted(): number {
    if (this.#ended.signal.aborted) return 0;
    // The entrance needs a spare lane to see that this host is alive.
    if (!this.#isChosen) return Math.min(1, this.#visitors);
    const { at, waiting } = this.#lastVisit;
    if (this.#failures > 0 || performance.now() - at > BUSY_MS) return 1;
    return Math.min(SPARE_LANES_MAX, BUSY_SPARE_LANES + waiting);
  }

  #refill(): void {
    while (this.#retry === undefined && this.#spare < this.#wanted) void this.#runLane();
  }

  async #runLane(): Promise<void> {
    this.#spare += 1;
    let lane: Duplex | null = null;
    let inner: Duplex | null = null;
    try {
      lane = await this.#parts.openLane(this.#ended.signal);
      // `readHead` and `carry` see every failure.
      lane.on('error', () => {});
      const visitor = await this.#awaitVisitor(lane);
      if (visitor !== null) inner = await this.#parts.admit(visitor);
    } catch (error) {
      this.#fail(error);
    }
    this.#spare -= 1;
    if (lane === null || inner === null) {
      lane?.destroy();
      return this.#refill();
    }
    this.#visitors += 1;
    sendJson(lane, { t: 'taken' } satisfies ToEntrance);
    const carried = carry(lane, inner);
    this.#succeed();
    this.#refill();
    await carried;
    this.#visitors -= 1;
  }

  /** Returns null once the lane is no longer needed. */
  async #awaitVisitor(lane: Duplex): Promise<PassedVisitor | null> {
    for (;;) {
      const message = toHome.parse(await readHead(lane, LANE_SILENT_MS));
      if (message.t === 'offer') {
        if (this.#visitors >= VISITORS_MAX)
          throw new Error(`The entrance sent more than ${VISITORS_MAX} visitors`);
        this.#lastVisit = { at: performance.now(), waiting: message.waiting };
        return message.visitor;
      }
      this.#succeed();
      if (this.#spare > this.#wanted) return null;
      if (!sendJson(lane, { t: 'pong' } satisfies ToEntrance))
        throw new Error('The entrance does not read its answers');
    }
  }

  #succeed(): void {
    this.#failures = 0;
    this.#parts.onSuccess();
  }

  /** Lanes that fail together count once. */
  #fail(cause: unknown): void {
    if (this.#wanted === 0 || this.#retry !== undefined) return;
    this.#failures += 1;
    // A host that only serves its last visitors may never open a lane again, so its failure would stand.
    if (this.#isChosen) this.#parts.onFailure(cause);
    this.#retry = setTimeout(
      () => {
        this.#retry = undefined;
        this.#refill();
      },
      backOffMs(RETRY, this.#failures, Math.random()),
    ).unref();
  }
}
