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
import { METRICS_RANGES, type MetricsRange } from '../../../src/monitoring/metrics/series-types.ts';
import { alarmSender } from '../../../src/monitoring/notifications/senders.ts';
import { nextServing, type Serving } from '../../../src/monitoring/metrics/serving.ts';
import { errorSubject } from '../../../src/monitoring/problems/watched-subjects.ts';
import { isAbnormal, latestSpell, type Period } from '../../../src/monitoring/metrics/error-spell.ts';
import { incidentsIn } from '../../../src/ledger/events/incidents-in.ts';
import type { Samples } from '../../../src/monitoring/metrics/history.ts';

/** Shorter than the time that a recovery must last, so that no single look ends an alarm. */
export const ERROR_LOOK_MS = 15_000;
/** An hour of counts takes up to about 8 KB per app. */
const APPS_PER_REQUEST = 100;

type Peer = Pick<LocalPeer, 'self' | 'view' | 'peers'>;

/** Finds apps that answer with 5xx, in the request counts that all peers keep for plots. */
export class ErrorWatch {
  readonly #peer: Peer;
  readonly #metrics: Pick<Metrics, 'history'>;
  #serving: Serving = new Map();
  /** Every peer follows the apps in which an incident or `kith doctor` has shown errors, until these end. */
  #followed: ReadonlyMap<AppId, ErrorRate> = new Map();
  #reported = new Set<AppId>();
  #rates: ReadonlyMap<AppId, ErrorRate> = new Map();

  constructor(peer: Peer, metrics: Pick<Metrics, 'history'>) {
    this.#peer = peer;
    this.#metrics = metrics;
  }

  /**
   * Only the sender of notifications looks for new errors. It fetches a whole hour only for suspect apps. Without a
   * channel, it asks nothing until a peer has reported errors.
   */
  async look(now: number): Promise<void> {
    const view = this.#peer.view();
    const statuses = this.#peer.peers();
    this.#serving = nextServing(this.#serving, liveApps(view), statuses, now);
    const apps = alarmSender(statuses) === this.#peer.self ? [...this.#serving.keys()] : [];
    const reported = this.#reported;
    this.#reported = new Set();
    const latest = view.channels.size > 0 ? await this.#answers('1m', apps) : null;
    const mayAlarm = (app: AppId): boolean =>
      latest !== null &&
      (latest.get(app)?.[0]?.errors !== 0 ||
        this.#rates.get(app)?.tag === 'failing' ||
        view.channels.values().some(({ told }) => told.get(errorSubject(app))?.isOpen === true));
    const mayRecord = (app: AppId): boolean =>
      reported.has(app) || this.#rates.get(app)?.spell?.isOver === false || this.#hasIncident(app);
    const rates = await this.#judge(
      apps.filter((app) => mayAlarm(app) || mayRecord(app)),
      now,
    );
    const rateOf = (app: AppId): ErrorRate => {
      const rate = rates.get(app);
      return rate !== undefined && (latest === null || mayAlarm(app))
        ? rate
        : { tag: 'sound', ...(rate?.spell && { spell: rate.spell }) };
    };
    this.#rates = new Map(apps.map((app) => [app, rateOf(app)]));
    const troubled = [...this.#serving.keys()].filter((app) => !rates.has(app) && this.#isTroubled(app));
    this.#followed = new Map([...rates, ...(await this.#judge(troubled, now))]);
  }

  /** The apps that the sender should look at, judging by this host's samples of the last minute. */
  suspects(lastMinute: (apps: readonly AppId[]) => Samples): readonly AppId[] {
    if (this.#peer.view().channels.size > 0) return [];
    const apps = [...this.#serving.keys()];
    const samples = lastMinute(apps);
    return apps.filter((app) => answersOf([samples], app).some(isAbnormal));
  }

  /** Takes a peer's `suspects`. */
  report(apps: readonly AppId[]): void {
    for (const app of apps) if (this.#serving.has(app)) this.#reported.add(app);
  }

  /** As of the latest look. */
  get rates(): ReadonlyMap<AppId, ErrorRate> {
    return this.#rates;
  }

  /** What the overview shows. It is at most one look old, on any peer. */
  get knownRates(): ReadonlyMap<AppId, ErrorRate> {
    return new Map([...this.#rates, ...this.#followed]);
  }

  async freshRates(now: number): Promise<ReadonlyMap<AppId, ErrorRate>> {
    this.#followed = await this.#judge([...this.#serving.keys()], now);
    return this.#followed;
  }

  #isTroubled(app: AppId): boolean {
    const rate = this.#followed.get(app);
    return rate?.tag === 'failing' || rate?.spell?.isAcute === true || this.#hasIncident(app);
  }

  async #judge(apps: readonly AppId[], now: number): Promise<ReadonlyMap<AppId, ErrorRate>> {
    const rates = new Map<AppId, ErrorRate>();
    const hours = await this.#answers('1h', apps);
    const recent = await this.#answers(
      '10m',
      apps.filter((app) => hours.get(app)?.some(({ errors }) => errors > 0)),
    );
    for (const [app, minutes] of hours) {
      const since = this.#serving.get(app)?.since ?? now;
      const rate = judgeErrors(minutes.slice(0, Math.max(0, Math.ceil((now - since) / 60_000))));
      const fine = periodsOf(recent.get(app) ?? [], '10m', now);
      const coarse = periodsOf(minutes, '1h', now).filter(({ to }) => to <= (fine[0]?.from ?? now));
      // An open incident may have begun before this agent.
      const first = this.#hasIncident(app) ? -Infinity : since - ERROR_LOOK_MS;
      const spell = latestSpell([...coarse, ...fine].filter(({ from }) => from >= first));
      rates.set(app, { ...rate, ...(spell && { spell }) });
    }
    return rates;
  }

  #hasIncident(app: AppId): boolean {
    return incidentsIn(this.#peer.view().timeline).get(errorSubject(app))?.at(-1)?.to === null;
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

/** Oldest first. */
function periodsOf(newestFirst: readonly Answers[], range: MetricsRange, now: number): readonly Period[] {
  const [stepMs, end] = [METRICS_RANGES[range].stepSeconds * 1_000, Math.floor(now)];
  return newestFirst
    .map((each, age) => ({ ...each, from: end - (age + 1) * stepMs, to: end - age * stepMs }))
    .reverse();
}
