import { expect } from 'vitest';
import { STEADY_MS } from '../../src/outcomes/limits.ts';
import type { AppId } from '../../src/ids.ts';
import { releaseOfDuty } from '../../src/ledger/outcomes/launch-duties.ts';
import { outcomeOf } from '../../src/ledger/outcomes/outcome-of.ts';
import { newestReleases } from '../../src/ledger/releases/release-history.ts';
import type { Release } from '../../src/ledger/releases/release-types.ts';
import {
  beginWatch,
  keepsWatching,
  stepLaunch,
  type LaunchWatch,
} from '../../src/outcomes/judge/step-launch.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';
import type { Duty } from '../../src/ledger/duty.ts';
import type { Question, Reply } from '../../src/outcomes/judge/step-answers.ts';
import { VISITS_PER_READ, type RouterLine } from '../../src/outcomes/judge/visits.ts';
import { routerLogLine } from '../../src/lib/reports/router-log-line.ts';

const VISIT = {
  method: 'GET',
  host: 'blog.localhost',
  requestId: 'r',
  fwd: '127.0.0.1',
  dyno: 'web.1',
  connectMs: 0,
  serviceMs: 1,
  bytes: 2,
  protocol: 'http',
  tlsVersion: null,
} as const;

/** A cluster with one app, whose peers judge its releases. Checks at every look that only errors end `live`. */
export class OutcomeStage extends Stage {
  readonly id: AppId;
  /** Every dyno exits once it has been up for this long. */
  crashAfterMs = Infinity;
  lookEveryMs = 100;
  /** What Kith's own requests get. */
  status: number | null = 200;
  oldStatus: number | null = 200;
  readonly questions = { ask: 0, askOld: 0, read: 0 };
  readonly #lines: RouterLine[] = [];
  readonly #live = new Set<string>();

  constructor(peers: number, seed = 1) {
    super(peers, seed);
    this.id = this.deployed('blog', 1);
    for (const peer of this.peers) this.#look(peer, new Map());
  }

  release(peer: SimPeer): Release {
    return newestReleases(this.app(peer, this.id)).next().value as Release;
  }

  /** The distinct outcomes that peers show for the newest release. */
  outcomes(): readonly string[] {
    return [...new Set(this.peers.map((peer) => this.#outcome(peer)))];
  }

  reach(outcome: string, withinMs: number): number {
    return this.until(`all peers say ${outcome}`, () => this.outcomes().join() === outcome, withinMs);
  }

  /** Visitors ask for these paths once a second, and get these statuses. */
  visit(pages: Record<string, number>, seconds: number, code: 'H13' | null = null): void {
    for (let second = 0; second < seconds; second += 1) {
      for (const [path, status] of Object.entries(pages)) {
        const text = routerLogLine({ ...VISIT, code, path, status });
        this.#lines.push({
          peer: this.peer(0).state.self,
          timeUs: this.peer(0).now().wall * 1_000 + this.#lines.length,
          text,
        });
      }
      this.run(1_000);
    }
  }

  #reply(question: Question): Reply {
    this.questions[question.type] += 1;
    if (question.type === 'read') return { type: 'read', lines: this.#lines.slice(-VISITS_PER_READ) };
    return { type: question.type, status: question.type === 'ask' ? this.status : this.oldStatus };
  }

  #outcome(peer: SimPeer): string {
    const outcome = outcomeOf(this.app(peer, this.id), this.release(peer));
    return `${outcome?.state} ${outcome?.cause ?? ''}`.trim();
  }

  #look(peer: SimPeer, before: ReadonlyMap<string, Watched>): void {
    const isStalled = this.sim.clock.now < peer.stalledUntil;
    const watches = new Map(isStalled ? before : []);
    this.sim.clock.after(this.lookEveryMs, () => this.#look(peer, watches));
    if (!peer.isRunning() || isStalled) return;
    const now = peer.now().mono;
    for (const [key, watch] of judgeLaunches(this, peer, before, (question) => this.#reply(question)))
      watches.set(key, watch);
    for (const { dyno, state } of peer.state.dynos.values())
      if (state.tag === 'up' && now - state.at >= this.crashAfterMs) peer.runtime.crash(dyno);
    this.#mustStayLive(peer);
  }

  #mustStayLive(peer: SimPeer): void {
    const key = `${peer.name} ${peer.run} ${this.release(peer).id} ${this.app(peer, this.id).current}`;
    if (this.#outcome(peer) === 'live') this.#live.add(key);
    else if (!this.#outcome(peer).endsWith('errors'))
      expect(this.#live.has(key), `${key} is no longer live`).toBe(false);
  }
}

type Watched = { readonly duty: Duty; readonly watch: LaunchWatch; readonly replies: readonly Reply[] };

const answerWell = ({ type }: Question): Reply =>
  type === 'read' ? { type, lines: [] } : { type, status: 200 };

/** Performs the peer's duties to watch releases. Returns the watches for the next call. */
export function judgeLaunches(
  stage: Stage,
  peer: SimPeer,
  before: ReadonlyMap<string, Watched>,
  reply = answerWell,
): ReadonlyMap<string, Watched> {
  const now = peer.now().mono;
  const {
    fold: { view },
    unplaced,
  } = peer.state;
  const duties = peer.duties.filter(({ kind }) => kind === 'launch');
  const own = new Map(duties.map((duty) => [duty.key, { duty, watch: beginWatch(now), replies: [] }]));
  const watches = new Map<string, Watched>();
  for (const [key, { duty, watch, replies }] of new Map<string, Watched>([...own, ...before])) {
    const found = releaseOfDuty(view, duty);
    if (found === null) continue;
    const sight = { ...found, view, unplaced, peers: peerStatusesIn(peer.state), steadyMs: STEADY_MS };
    if (!own.has(key) && !keepsWatching(watch, sight)) continue;
    const { state, effects } = stepLaunch(watch, replies, sight, now);
    const questions = effects.filter((effect) => effect.type !== 'release.outcome');
    watches.set(key, { duty, watch: state, replies: questions.map(reply) });
    for (const effect of effects) if (effect.type === 'release.outcome') stage.ask(peer, effect);
  }
  return watches;
}
