import { liveApps } from '../../../src/api/app.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { Endings } from '../../../src/interfaces/endings.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Metrics } from '../../../src/interfaces/metrics.ts';
import { answersOf, troubledIn, type ErrorRate } from '../../../src/monitoring/metrics/error-rate.ts';
import type { MetricsRange } from '../../../src/monitoring/metrics/series-types.ts';
import { alarmSender } from '../../../src/monitoring/notifications/senders.ts';
import { nextServing, type Serving } from '../../../src/monitoring/metrics/serving.ts';
import { errorSubject, openErrorIncident } from '../../../src/monitoring/problems/watched-subjects.ts';
import { isAbnormal, type ErrorSpell } from '../../../src/monitoring/metrics/error-spell.ts';
import type { Samples } from '../../../src/monitoring/metrics/history.ts';
import type { Incident } from '../../../src/ledger/events/event-types.ts';
import { changeBefore } from '../../../src/monitoring/problems/change-before.ts';
import { databaseDuring } from '../../../src/monitoring/problems/database-during.ts';
import { SLOW_MS_MIN } from '../../../src/monitoring/metrics/visits/find-spells.ts';
import { judgeVisits } from '../../../src/monitoring/metrics/visits/judge-visits.ts';
import { isOwnClient } from '../../../src/monitoring/metrics/visits/own-client.ts';
import { aged, type Traffic } from '../../../src/monitoring/metrics/visits/traffic.ts';

/** Shorter than the time that a recovery must last, so that no single look ends an alarm. */
export const ERROR_LOOK_MS = 15_000;
/** An hour of counts takes up to about 8 KB per app. */
const APPS_PER_REQUEST = 100;
/** Fewer failed or slow requests in an hour are never trouble. */
const TROUBLED_MIN = 5;
/** A busy app's pages take some hundred KB. */
const TRAFFIC_AT_ONCE = 8;
/** Outlasts a host's restart. Without its counts, trouble that only its router sees would seem to have ended. */
const STAND_IN_MS = 10 * 60_000;
/** An older spell has steps of a minute, so its incident knows better when it began. */
const EXACT_MS = 9 * 60_000;

type Peer = Pick<LocalPeer, 'self' | 'view' | 'peers'>;

type Sources = Pick<Metrics, 'history' | 'traffic'>;
type Histories = ReadonlyMap<PeerId, Samples>;
type Heard = ReadonlyMap<PeerId, { readonly at: number; readonly traffic: Traffic }>;

/** Finds apps that fail or are slow, in the request counts that all peers keep. `judgeVisits` decides. */
export class ErrorWatch {
  readonly #peer: Peer;
  readonly #metrics: Sources;
  readonly #failures: Endings['failures'];
  #serving: Serving = new Map();
  /** Every peer follows the apps in which an incident or `kith doctor` has shown errors, until these end. */
  #followed: ReadonlyMap<AppId, ErrorRate> = new Map();
  #reported = new Set<AppId>();
  #rates: ReadonlyMap<AppId, ErrorRate> = new Map();
  /** Each host's latest answer about the apps that are followed. */
  readonly #heard = new Map<AppId, Heard>();

  constructor(peer: Peer, metrics: Sources, failures: Endings['failures'] = async () => []) {
    this.#failures = failures;
    this.#peer = peer;
    this.#metrics = metrics;
  }

  /**
   * Only the sender of notifications looks for new errors. It fetches a whole hour only for suspect apps. Without a
   * channel, it asks nothing until a peer has reported trouble. With one, it also asks for errors.
   */
  async look(now: number): Promise<void> {
    const view = this.#peer.view();
    const statuses = this.#peer.peers();
    this.#serving = nextServing(this.#serving, liveApps(view), statuses, now);
    const apps = alarmSender(statuses) === this.#peer.self ? [...this.#serving.keys()] : [];
    const reported = this.#reported;
    this.#reported = new Set();
    const latest = view.channels.size > 0 ? await this.#histories('1m', apps) : null;
    const mayAlarm = (app: AppId): boolean =>
      latest !== null &&
      (reported.has(app) ||
        answersOf(latest.get(app)?.values() ?? [], app).some(isAbnormal) ||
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
    for (const app of this.#heard.keys()) if (!this.#followed.has(app)) this.#heard.delete(app);
  }

  /** Takes the suspects of a peer's `VisitRecorder`. */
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
    const hours = await this.#histories('1h', apps);
    const suspects = apps.filter(
      (app) =>
        this.#hasIncident(app) ||
        troubledIn(hours.get(app)?.values() ?? [], app, SLOW_MS_MIN) >= TROUBLED_MIN,
    );
    const traffic = new Map<AppId, Heard>();
    for (let at = 0; at < suspects.length; at += TRAFFIC_AT_ONCE) {
      const some = suspects.slice(at, at + TRAFFIC_AT_ONCE);
      await Promise.all(some.map(async (app) => traffic.set(app, await this.#traffic(app, now))));
    }
    const plainIn = (histories: ReadonlyMap<AppId, Histories>, app: AppId): readonly Samples[] =>
      [...(histories.get(app) ?? [])].flatMap(([peer, samples]) =>
        traffic.get(app)?.has(peer) === true ? [] : [samples],
      );
    const recent = await this.#histories(
      '10m',
      suspects.filter((app) => plainIn(hours, app).length > 0),
    );
    const rateOf = async (app: AppId): Promise<ErrorRate> => {
      const since = this.#serving.get(app)?.since ?? now;
      const rate = judgeVisits(
        {
          traffic: [...(traffic.get(app)?.values() ?? [])].map((each) => aged(each.traffic, now - each.at)),
          plain: {
            minutes: answersOf(plainIn(hours, app), app),
            ticks: answersOf(plainIn(recent, app), app),
          },
          since,
          // An open incident may have begun before this agent.
          spellsSince: this.#hasIncident(app) ? -Infinity : since - ERROR_LOOK_MS,
        },
        now,
      );
      return rate.spell === undefined
        ? rate
        : { ...rate, spell: await this.#withCauses(app, this.#withOwner(rate.spell), now) };
    };
    return new Map(await Promise.all(apps.map(async (app) => [app, await rateOf(app)] as const)));
  }

  async #traffic(app: AppId, now: number): Promise<Heard> {
    const heard = new Map([...(this.#heard.get(app) ?? [])].filter(([, { at }]) => now - at < STAND_IN_MS));
    for (const [peer, traffic] of await this.#metrics.traffic(app)) heard.set(peer, { at: now, traffic });
    this.#heard.set(app, heard);
    return heard;
  }

  #withOwner(spell: ErrorSpell): ErrorSpell {
    const { client } = spell;
    const isOwn = client !== undefined && isOwnClient(client.address, this.#peer.view(), this.#peer.peers());
    return isOwn ? { ...spell, client: { ...client, isShared: true } } : spell;
  }

  async #withCauses(app: AppId, spell: ErrorSpell, now: number): Promise<ErrorSpell> {
    const ageMs = now - spell.from;
    const from = (ageMs > EXACT_MS ? this.#incidentOf(app)?.latestFrom : undefined) ?? Date.now() - ageMs;
    const change = changeBefore(this.#peer.view(), app, from);
    // A flood holds up the database, not the reverse.
    const failures = spell.isOver || spell.client !== undefined ? [] : await this.#failures(app);
    const database = databaseDuring(failures, from, Date.now() - (now - spell.to));
    return { ...spell, ...(change !== undefined && { change }), ...(database !== undefined && { database }) };
  }

  #hasIncident(app: AppId): boolean {
    return this.#incidentOf(app) !== undefined;
  }

  #incidentOf(app: AppId): Incident | undefined {
    return openErrorIncident(this.#peer.view(), app);
  }

  async #histories(range: MetricsRange, apps: readonly AppId[]): Promise<ReadonlyMap<AppId, Histories>> {
    const byApp = new Map<AppId, Histories>();
    for (let at = 0; at < apps.length; at += APPS_PER_REQUEST) {
      const some = apps.slice(at, at + APPS_PER_REQUEST);
      const histories = await this.#metrics.history(range, some);
      for (const app of some) byApp.set(app, histories);
    }
    return byApp;
  }
}
