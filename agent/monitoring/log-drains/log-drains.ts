/*
 * Log drains. One peer, the carrier, forwards an app's lines from all peers to the log drain's receiver.
 *
 * 1. A `drain.add` op records the log drain with its URL encrypted. It becomes a duty
 *    (src/ledger/log-drains/drain-duties.ts), which src/peer/duties-part.ts assigns to one peer and reassigns if
 *    that peer dies, stops or is drained.
 * 2. The new carrier requests the cursor (a position in each peer's log) from all other peers. The previous
 *    carrier finishes sending and stops. carrier.ts then follows the log from the cursor.
 * 3. drain-queue.ts buffers the lines. A full buffer pauses reading while the receiver is up. Otherwise the oldest
 *    lines are dropped and reported as L10.
 * 4. syslog-sender.ts or http-sender.ts sends them. The cursor advances on an HTTP response, or when a syslog
 *    connection stays open for a second after the write.
 * 5. The carrier gossips a changed cursor every second, and all peers save it (drain-cursors.ts). Cursors are not
 *    in the ledger, because losing one only causes duplicate lines.
 *
 * For lines that add-ons send into an app's log, see agent/api/resources/log-input.ts.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { z } from 'zod';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import { DRAIN_URL_KEY } from '../../../src/lib/names/log-drain-url.ts';
import type { AppId, LogDrainId, PeerId } from '../../../src/ids.ts';
import { logDrainOfDuty, type FoundLogDrain } from '../../../src/ledger/log-drains/drain-duties.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { toRows } from '../../../src/monitoring/logs/drain-cursor.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';
import { idShape } from '../../lib/peer-service/shapes.ts';
import { carryLogDrain } from './carrier.ts';
import { LogDrainCursors } from './drain-cursors.ts';
import { FINISH_MS, type OnResult, type Patience } from './sender.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';

/** A carrier replies to a claim this long before the claim times out, even if lines are still in flight. */
const ANSWER_BEFORE_MS = 500;
const TELL_MS = 1_000;

/** Takes a log drain over. The reply is a cursor, which `LogDrainCursors.merge` validates. */
const claimService: PeerService<{ readonly drain: LogDrainId }> = {
  name: 'drain',
  request: z.object({ drain: idShape<LogDrainId>() }),
  reply: anyReply,
};

export type LogDrainsParts = {
  /** `drain-cursors.json` in the data directory. */
  readonly path: string;
  readonly mesh: Mesh;
  readonly logs: Logs;
  /** Null if the log drain does not exist. */
  readonly find: (drain: LogDrainId) => FoundLogDrain | null;
  /** Decrypts an app's sealed value. Throws if the data key is missing. */
  readonly open: (app: AppId, key: string, sealed: Uint8Array) => string;
  /** The other peers that are alive. */
  readonly others: () => readonly PeerId[];
  /** Restrictions on user-supplied URLs. */
  readonly rules: UrlRules;
  readonly setbacks?: Setbacks;
  readonly log: Logger;
} & Patience;

type Carried = { readonly stop: AbortController; readonly ended: Promise<void> };

/** Runs the log drains that are assigned to this peer. */
export class LogDrains implements AsyncDisposable {
  readonly #parts: LogDrainsParts;
  /** Timeout of a claim. It leaves the current carrier time to finish sending. */
  readonly #askMs: number;
  readonly #cursors: LogDrainCursors;
  readonly #carried = new Map<LogDrainId, Carried>();

  constructor(parts: LogDrainsParts) {
    this.#parts = parts;
    this.#askMs = 2 * (parts.finishMs ?? FINISH_MS);
    const exists = (drain: LogDrainId): boolean => parts.find(drain) !== null;
    this.#cursors = new LogDrainCursors({ ...parts, exists });
    serve(parts.mesh, claimService, ({ drain }) => this.#answer(drain));
  }

  /** The duty's worker: forwards one log drain until `signal` aborts. Rejects on failure. */
  async work(duty: Duty, signal: AbortSignal): Promise<void> {
    const drain = logDrainOfDuty(duty);
    await this.#claim(drain);
    while (!signal.aborted) {
      const found = this.#parts.find(drain);
      if (found === null) return;
      // Stop if another peer has claimed it. Duty assignment eventually settles which peer keeps it.
      if (await this.#carry(duty, found, signal)) return;
    }
  }

  /** @returns whether another peer has claimed it */
  async #carry(duty: Duty, { app, drain }: FoundLogDrain, signal: AbortSignal): Promise<boolean> {
    const { log, open, find, rules, setbacks } = this.#parts;
    const { token, createdAt } = drain;
    const url = open(app.id, DRAIN_URL_KEY, drain.url);
    const stop = new AbortController();
    const changed = new AbortController();
    using _ = setInterval(() => {
      this.#cursors.tell(drain.id);
      if (find(drain.id)?.drain.url !== drain.url) changed.abort();
    }, TELL_MS).unref();
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    this.#carried.set(drain.id, { stop, ended });
    try {
      const cursor = this.#cursors.of(drain.id);
      const until = AbortSignal.any([signal, stop.signal, changed.signal]);
      log.info({ app: app.id, drain: drain.id }, 'log drain started');
      const carried = { app: app.id, url, token, createdAt, rules: drain.hasRules ? rules : null };
      const onResult: OnResult = (cause, areLinesLost) =>
        cause === null ? setbacks?.succeeded(duty) : setbacks?.failed(duty, cause, areLinesLost);
      await carryLogDrain(carried, { ...this.#parts, cursor, onResult }, until);
    } finally {
      this.#cursors.tell(drain.id);
      this.#carried.delete(drain.id);
      log.info({ app: app.id, drain: drain.id }, 'log drain stopped');
      end();
    }
    return stop.signal.aborted;
  }

  /** Collects the log drain's cursor from all live peers. The request also stops the current carrier. */
  async #claim(drain: LogDrainId): Promise<void> {
    const { mesh, others, log } = this.#parts;
    await Promise.all(
      others().map(async (peer) => {
        try {
          this.#cursors.merge(
            drain,
            await askPeer(mesh, peer, claimService, { drain }, { withinMs: this.#askMs }),
          );
        } catch (err) {
          log.debug({ peer, drain, err }, 'failed to get log drain cursor from peer');
        }
      }),
    );
  }

  async #answer(drain: LogDrainId): Promise<unknown> {
    if (this.#parts.find(drain) === null) return [];
    const carried = this.#carried.get(drain);
    carried?.stop.abort();
    await Promise.race([carried?.ended, sleep(this.#askMs - ANSWER_BEFORE_MS, undefined, { ref: false })]);
    return toRows(this.#cursors.of(drain).positions);
  }

  /** Waits for the workers, which must already have been cancelled. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#carried.values()].map(({ ended }) => ended));
    this.#cursors[Symbol.dispose]();
  }
}
