import { liveApps } from '../../../src/api/app.ts';
import type { AppId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Metrics } from '../../../src/interfaces/metrics.ts';
import {
  answersOf,
  judgeErrors,
  type Answers,
  type ErrorRate,
} from '../../../src/monitoring/metrics/error-rate.ts';
import type { MetricsRange } from '../../../src/monitoring/metrics/series-types.ts';
import { alarmSender } from '../../../src/monitoring/notifications/senders.ts';
import { nextServing, type Serving } from '../../../src/monitoring/metrics/serving.ts';
import { errorSubject } from '../../../src/monitoring/problems/watched-subjects.ts';

/** Shorter than the time that a recovery must last, so that no single look ends an alarm. */
export const ERROR_LOOK_MS = 15_000;
/** An hour of counts takes up to about 8 KB per app. */
const APPS_PER_REQUEST = 100;

type Peer = Pick<LocalPeer, 'self' | 'view' | 'peers'>;

/** Finds apps that answer mostly 5xx, in the request counts that all peers keep for plots. */
export class ErrorWatch {
  readonly #peer: Peer;
  readonly #metrics: Pick<Metrics, 'history'>;
  #serving: Serving = new Map();
  #rates: ReadonlyMap<AppId, ErrorRate> = new Map();

  constructor(peer: Peer, metrics: Pick<Metrics, 'history'>) {
    this.#peer = peer;
    this.#metrics = metrics;
  }

  /** Only the sender of notifications asks the other peers. It fetches a whole hour only for suspect apps. */
  async look(now: number): Promise<void> {
    const view = this.#peer.view();
    const statuses = this.#peer.peers();
    this.#serving = nextServing(this.#serving, liveApps(view), statuses, now);
    const isSender = view.channels.size > 0 && alarmSender(statuses) === this.#peer.self;
    const apps = isSender ? [...this.#serving.keys()] : [];
    const latest = await this.#answers('1m', apps);
    const isSuspect = (app: AppId): boolean =>
      latest.get(app)?.[0]?.errors !== 0 ||
      this.#rates.get(app)?.tag === 'failing' ||
      view.channels.values().some(({ told }) => told.get(errorSubject(app))?.isOpen === true);
    const rates = await this.#judge(apps.filter(isSuspect), now);
    this.#rates = new Map(apps.map((app) => [app, rates.get(app) ?? { tag: 'sound' }]));
  }

  /** As of the latest look. */
  get rates(): ReadonlyMap<AppId, ErrorRate> {
    return this.#rates;
  }

  freshRates(now: number): Promise<ReadonlyMap<AppId, ErrorRate>> {
    return this.#judge([...this.#serving.keys()], now);
  }

  async #judge(apps: readonly AppId[], now: number): Promise<ReadonlyMap<AppId, ErrorRate>> {
    const rates = new Map<AppId, ErrorRate>();
    for (const [app, minutes] of await this.#answers('1h', apps)) {
      const servedMs = now - (this.#serving.get(app)?.since ?? now);
      rates.set(app, judgeErrors(minutes.slice(0, Math.max(0, Math.ceil(servedMs / 60_000)))));
    }
    return rates;
  }

  async #answers(
    range: MetricsRange,
    apps: readonly AppId[],
  ): Promise<ReadonlyMap<AppId, readonly Answers[]>> {
    const answers = new Map<AppId, readonly Answers[]>();
    for (let at = 0; at < apps.length; at += APPS_PER_REQUEST) {
      const some = apps.slice(at, at + APPS_PER_REQUEST);
      const histories = await this.#metrics.history(range, some);
      for (const app of some) answers.set(app, answersOf(histories.values(), app));
    }
    return answers;
  }
}
