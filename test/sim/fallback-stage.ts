import assert from 'node:assert/strict';
import type { DynoLife } from '../../src/dynos/life/types.ts';
import type { AppId } from '../../src/ids.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { isInReach } from '../../src/ledger/reach.ts';
import { outcomeOf } from '../../src/ledger/outcomes/outcome-of.ts';
import { holdOf } from '../../src/ledger/outcomes/standing.ts';
import { newestReleases } from '../../src/ledger/releases/release-history.ts';
import type { Release } from '../../src/ledger/releases/release-types.ts';
import { releasesInUse } from '../../src/ledger/releases/releases-in-use.ts';
import { isTestDyno } from '../../src/lib/names/test-dyno.ts';
import { SILENCE } from '../../src/lib/reports/answer-status.ts';
import type { Question, Reply } from '../../src/outcomes/judge/step-answers.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import type { FaultKind } from './faults.ts';
import { judgeLaunches } from './outcome-stage.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

/** Web exits at once, exits 3 s after it listens, never listens, answers 500 or never answers; or the worker exits. */
export const FLAWS = ['crash', 'late', 'deaf', 'errors', 'silent', 'worker'] as const;
/** Web crashes at its first visitor; or the worker loads for 15 s and crashes; or it ends with status 0. */
export const SUBTLE_FLAWS = ['fragile', 'slow-worker', 'ending-worker'] as const;
/** Values of the config var MODE. With `closed`, web answers 503. A flaw of the code comes first. */
export const MODES = ['good', 'closed', 'crash', 'errors', 'worker'] as const;
export const KINDS: readonly FaultKind[] = [
  'agent-crash',
  'host-kill',
  'power-loss',
  'all-die',
  'slow-disk',
  'clock-jump',
  'stall',
  'dyno-crashes',
  'boot-failures',
  'engine-away',
  'slow-fetch',
  'drain',
  'split',
  'isolate',
  'one-way',
  'flap',
  'gossip-loss',
];
const LOOK_MS = 250;

/**
 * A cluster with a live app, whose dynos do what their command says, such as `late 2`.
 *
 * Invariant, checked on every peer at every look: an app without a volume always has its last live release in use.
 */
export class FallbackStage extends Stage {
  readonly id: AppId;
  /** All flaws are gone, as when a database has returned. */
  isMended = false;
  /** Every command that a router has sent visitors to. */
  readonly visited = new Set<string>();
  /** The longest time for which a router had no working dyno. */
  gapMsMax = 0;
  /** Overrides the flaw that a dyno's command names. */
  flawOf: (slot: DynoLife['slot']) => string | undefined = () => undefined;
  check: (peer: SimPeer, app: App) => void = mustHaveLastLive;
  #deploys = 0;
  /** Dynos outlive the agents that know their config. */
  readonly #releases = new Map<string, Release>();

  constructor(peers: number, { seed = 1, web = 1, kinds = [] as readonly FaultKind[] } = {}) {
    super(peers, seed, kinds);
    this.hasPolicy = false;
    const at = this.peer(0);
    this.do(at, { type: 'settings.set', changes: { 'check-releases': true } });
    this.id = this.create(at, 'shop');
    this.ship('good');
    this.scale({ web, worker: 1 });
    for (const peer of this.peers) {
      peer.runtime.statusOf = (life) => this.#statusOf(life);
      peer.runtime.listens = (life) => !['crash', 'deaf'].includes(this.#flawOf(life));
      peer.runtime.onStart = (life) => this.#endIfFlawed(peer, life);
      this.#look(peer, new Map(), 0);
    }
    this.reach('live');
    this.gapMsMax = 0;
  }

  /** A peer that runs. */
  get at(): SimPeer {
    return this.peers.find((peer) => peer.isRunning()) ?? this.peer(0);
  }

  get shop(): App {
    return this.app(this.at, this.id);
  }

  get newest(): Release {
    return newestReleases(this.shop).next().value as Release;
  }

  /** @returns the command of the release's dynos */
  ship(flaw: (typeof FLAWS | typeof SUBTLE_FLAWS)[number] | 'good'): string {
    const command = `${flaw} ${(this.#deploys += 1)}`;
    this.deploy(this.at, this.id, command, null, { web: command, worker: command });
    return command;
  }

  setMode(mode: (typeof MODES)[number]): void {
    this.set(this.at, this.id, 'MODE', MODES.indexOf(mode));
  }

  varOf({ release }: Pick<DynoLife['slot'], 'release'>, key: string): number | undefined {
    const known =
      this.#releases.get(release) ??
      this.peers.flatMap(
        (peer) => (peer.isRunning() && peer.state.fold.view.apps.get(this.id)?.releases.get(release)) || [],
      )[0];
    if (known !== undefined) this.#releases.set(release, known);
    return known?.config.get(key)?.value?.[0];
  }

  /** The dynos of `running`, each with its value of a var. */
  runningWith(key: string): readonly string[] {
    return this.lives()
      .filter(({ slot, state }) => state.tag === 'up' && !isTestDyno(slot))
      .map(({ slot }) => `${slot.type}.${slot.index} ${slot.command} ${key}=${this.varOf(slot, key)}`)
      .sort();
  }

  scale(quantities: Readonly<Record<string, number>>, size?: string): void {
    const updates = Object.entries(quantities).map(([type, quantity]) => ({
      type,
      quantity,
      ...(size && { size }),
    }));
    this.do(this.at, { type: 'formation.scale', app: this.id, updates });
  }

  /** Runs until the newest release is `live`, or its hold has this stage, and the dynos have followed. */
  reach(goal: string, withinMs = 900_000): void {
    const state = (): string | undefined => outcomeOf(this.shop, this.newest)?.state;
    this.until(
      `the release is ${goal}`,
      () => [state(), holdOf(this.newest)?.stage].includes(goal),
      withinMs,
    );
    this.run(5_000);
  }

  lives(): readonly DynoLife[] {
    return this.peers.flatMap((peer) => (peer.isRunning() ? [...peer.state.dynos.values()] : []));
  }

  /** The dynos that are up, without the test dyno, in the form `web.1 good 1`. */
  running(): readonly string[] {
    return this.lives()
      .filter(({ slot, state }) => state.tag === 'up' && !isTestDyno(slot))
      .map(({ slot }) => `${slot.type}.${slot.index} ${slot.command}`)
      .sort();
  }

  /** The commands of the processes to which a router sends visitors. */
  routed(at = this.at): readonly string[] {
    return this.routedLives(at).map(({ slot }) => slot.command);
  }

  routedLives(at = this.at): readonly DynoLife[] {
    const targets = routeTable(at.state, 1, { domain: null, internalHost: null }).apps[this.id]?.up ?? [];
    return targets.flatMap(({ dyno }) => this.#processOf(dyno) ?? []);
  }

  hostOfWeb(): SimPeer {
    const host = this.peers.find(({ runtime }) =>
      runtime.processes
        .values()
        .some(({ life: { slot }, isEnding }) => slot.type === 'web' && slot.index === 1 && !isEnding),
    );
    assert(host !== undefined);
    return host;
  }

  #processOf(dyno: DynoLife['dyno']): DynoLife | undefined {
    return this.peers.flatMap(({ runtime }) => runtime.processes.get(dyno)?.life ?? [])[0];
  }

  #flawOf({ slot }: DynoLife): string {
    const [ofCode = ''] = (this.flawOf(slot) ?? slot.command).split(' ');
    const flaws = this.isMended ? [] : [ofCode, MODES[this.varOf(slot, 'MODE') ?? 0] ?? 'good'];
    return (
      flaws.find((flaw) => flaw !== 'good' && flaw.endsWith('worker') === (slot.type === 'worker')) ?? 'good'
    );
  }

  #statusOf(life: DynoLife): number {
    return { errors: 500, closed: 503, silent: SILENCE }[this.#flawOf(life)] ?? 200;
  }

  #endIfFlawed({ runtime }: SimPeer, life: DynoLife): void {
    const flaw = this.#flawOf(life);
    const afterMs = { crash: 300, late: 3_500, worker: 2_000, 'slow-worker': 15_000, 'ending-worker': 2_000 }[
      flaw
    ];
    if (afterMs !== undefined)
      this.sim.clock.after(afterMs, () => runtime.crash(life.dyno, flaw === 'ending-worker' ? 0 : 1));
  }

  #reply(question: Question): Reply {
    if (question.type === 'read') return { type: 'read', lines: [] };
    const life = this.#processOf(question.dyno);
    return { type: question.type, status: life === undefined ? null : this.#statusOf(life) };
  }

  #look(peer: SimPeer, before: Parameters<typeof judgeLaunches>[2], gapMs: number): void {
    const next = (watches: typeof before, gap: number): void =>
      this.sim.clock.after(LOOK_MS, () => this.#look(peer, watches, gap));
    const app = peer.isRunning() ? peer.state.fold.view.apps.get(this.id) : undefined;
    if (app === undefined) return next(new Map(), 0);
    if (this.sim.clock.now < peer.stalledUntil) return next(before, 0);
    this.check(peer, app);
    const routed = this.routedLives(peer);
    for (const life of routed) {
      this.visited.add(life.slot.command);
      if (this.#flawOf(life) === 'fragile') for (const { runtime } of this.peers) runtime.crash(life.dyno);
    }
    this.gapMsMax = Math.max(this.gapMsMax, gapMs);
    next(
      judgeLaunches(this, peer, before, (question) => this.#reply(question)),
      routed.length > 0 ? 0 : gapMs + LOOK_MS,
    );
  }
}

function mustHaveLastLive({ name }: SimPeer, app: App): void {
  const last = newestReleases(app).find((each) => isChosen(each) || outcomeOf(app, each)?.state === 'live');
  // Until the two sides of a split are merged, either may be current.
  if (last?.slug == null || isChosen(last) || app.volumes.size > 0 || app.heads.length > 1) return;
  const isKept = releasesInUse(app).some(
    (each) => each.number === last.number || holdOf(each)?.stage === 'accepted',
  );
  assert(isKept && isInReach(app, last.slug), `${name} has given up ${last.label}`);
}

/** A person has given up the release before this one. */
function isChosen({ isForced, cause }: Release): boolean {
  return isForced === true || cause === 'rollback';
}
