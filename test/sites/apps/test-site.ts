import { onTestFinished, vi } from 'vitest';
import { Changes } from '../../../agent/lib/waiting/changes.ts';
import { followOrders } from '../../../agent/sites/apps/follow-orders.ts';
import type { OrderParts } from '../../../agent/sites/apps/parts.ts';
import { reportApps } from '../../../agent/sites/apps/sight.ts';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Command, CommandContext } from '../../../src/ledger/command.ts';
import { currentRelease } from '../../../src/ledger/releases/current-release.ts';
import { outcomeOf } from '../../../src/ledger/outcomes/outcome-of.ts';
import { dueReleases } from '../../../src/ledger/releases/release-status.ts';
import type { Release, SlugRef } from '../../../src/ledger/releases/release-types.ts';
import {
  APPS_PART,
  type AppOrder,
  type AppReport,
  type AppsOrder,
} from '../../../src/sites/apps/apps-part.ts';
import { freezeApp } from '../../../src/sites/apps/freeze-app.ts';
import { localIdOf } from '../../../src/ledger/ordered-apps/local-app.ts';
import { orderApp } from '../../../src/sites/apps/order-app.ts';
import { testChores } from '../../helpers/chores.ts';
import { appId, cluster, sealed, slugOf, unsealed, type TestPeer } from '../../ledger/builders.ts';
import { peerFacts } from '../../dynos/placement/builders.ts';

let versions = 0;

/** The order for the office's app `n` as it is now. */
export function orderOf(office: TestPeer, vars: Record<string, string> = {}, n = 1): AppOrder {
  const app = office.app(n);
  const release = currentRelease(app) as Release;
  return orderApp({
    app,
    frozen: freezeApp(office.view, app, release),
    version: String((versions += 1)),
    slug: { slug: release.slug as SlugRef, variants: [], stacks: [], files: [] },
    vars,
    at: null,
    open: (_owner, _key, value) => unsealed(value) ?? '',
  });
}

/**
 * Gives an order other code. At a `TestSite`, the command `false` fails and `hang` never comes up. `held` and `excused`
 * fail with that stage of a hold.
 */
export function withCode(order: AppOrder, processTypes: Record<string, string>): AppOrder {
  return { ...order, slug: { ...order.slug, slug: slugOf(JSON.stringify(processTypes), processTypes) } };
}

/** The real worker on a real ledger. The test plays the hosts, the link and the dynos. */
export class TestSite {
  readonly ledger: TestPeer;
  readonly setbacks: string[] = [];
  link = 'first';
  peers: PeerStatus[];
  /** Sent with each order. */
  terms: Omit<AppsOrder, 'apps'> = {};
  isOnline = true;
  storesSlugs = true;
  /** How many of the next release commands are interrupted. */
  powerCuts = 0;
  /** Called after each of the worker's writes. */
  onWrite = (): void => {};
  #order: AppsOrder | null = null;
  #stop = new AbortController();
  readonly #changes = new Changes();
  readonly #parts: OrderParts;

  constructor(hosts = 1) {
    const members = cluster(hosts);
    this.ledger = members[0] as TestPeer;
    this.peers = members.map(({ id }) => ({ peer: id, verdict: 'alive', facts: peerFacts(id) }));
    const setbacks: OrderParts['setbacks'] = {
      failed: (_work, cause) => void this.setbacks.push(messageOf(cause)),
      succeeded: () => {},
    };
    this.#parts = {
      localPeer: {
        self: this.ledger.id,
        view: () => this.ledger.view,
        peers: () => this.peers,
        unplaced: () => [],
        when: this.#changes.when,
        seal: (_owner, _key, value) => sealed(value),
        open: (_owner, _key, value) => unsealed(value) ?? '',
        command: async (command, context) => {
          await Promise.resolve();
          if (this.run(command, context) > 0) this.onWrite();
          return [];
        },
      },
      siteLinks: { orderOf: () => this.#order as never },
      siteFiles: {
        fetchSlug: (_site, shipment) =>
          this.isOnline ? Promise.resolve(shipment) : Promise.reject(new Error('No uplink')),
      },
      blobs: {
        has: () => true,
        fetch: () => Promise.resolve(),
        replicate: (_id, to) => Promise.resolve(this.storesSlugs ? to : []),
      },
      retryMs: 0,
      askFrontPage: () => Promise.resolve(null),
      holders: () => [],
      addons: {
        services: () => [],
        sealVars: () => ({}),
        serverApp: () => null,
        settingsOf: () => null,
        count: () => Promise.resolve({}),
      },
      releases: { finish: () => Promise.resolve({ isReleased: true, postdeploy: null }) },
      logs: { append: () => {} },
      setbacks,
      chores: testChores({ setbacks }),
    };
    this.startWorker();
    onTestFinished(() => this.#stop.abort());
  }

  get app(): App {
    return this.ledger.view.apps.get(localIdOf(this.ledger.view, appId(1))) as App;
  }

  get config(): Record<string, string | null> {
    const vars = [...(currentRelease(this.app)?.config ?? [])].filter(([, { value }]) => value !== null);
    return Object.fromEntries(vars.map(([key, { value }]) => [key, unsealed(value)]));
  }

  get report(): AppReport | undefined {
    return APPS_PART.report.parse(reportApps(this.#parts, this.link)).apps[0];
  }

  startWorker(): void {
    const { signal } = this.#stop;
    followOrders(this.#parts, { kind: 'orders', key: `orders/${this.link}` }, signal).catch(
      (error: unknown) => {
        if (!signal.aborted) throw error;
      },
    );
  }

  restart(): void {
    this.#stop.abort();
    this.#stop = new AbortController();
    this.startWorker();
  }

  send(...apps: readonly AppOrder[]): this {
    this.#order = APPS_PART.order.parse(JSON.parse(JSON.stringify({ apps, ...this.terms })));
    this.#changes.announce();
    return this;
  }

  /** Waits until the first app is reported in this state, and the worker is not halfway through a step. */
  async until(state: AppReport['state']): Promise<void> {
    this.#changes.announce();
    const isDone = (attempt = this.app?.ordered?.attempt): boolean =>
      attempt?.stage !== 'reverting' &&
      (attempt?.later.length ?? 0) === 0 &&
      (state !== 'off' || attempt?.stage === 'off');
    await vi.waitUntil(() => this.report?.state === state && isDone(), { timeout: 60_000, interval: 5 });
  }

  /** @returns the number of ops written */
  run(command: Command, context: Partial<CommandContext> = {}): number {
    const decision = this.ledger.decide(command, context);
    if (!decision.ok) throw new PlatformError(decision.error.code, decision.error.message);
    this.ledger.append(decision.drafts);
    for (const app of this.ledger.view.apps.values()) if (!app.destroyed) this.#play(app);
    this.#changes.announce();
    return decision.drafts.length;
  }

  #play(app: App): void {
    const { ledger } = this;
    for (const { id, ready, place } of app.volumes.values())
      if (!ready)
        ledger.run({ type: 'volume.ready', app: app.id, volume: id, by: place.peer, copy: place.copy });
    for (const { id, slug } of dueReleases(app)) {
      const status =
        slug?.processTypes['release'] === 'false' || this.powerCuts-- > 0 ? 'failed' : 'succeeded';
      ledger.run({
        type: 'release.settle',
        app: app.id,
        release: id,
        slug: (slug as SlugRef).id,
        status,
        output: null,
        reason: null,
      });
    }
    const current = currentRelease(app);
    const web = current?.slug?.processTypes['web'];
    if (current === undefined || outcomeOf(app, current)?.state !== 'pending' || web === 'hang') return;
    const errors = web?.endsWith('errors') === true ? { cause: web, reason: 'status 500' } : null;
    const stage = web === 'held' || web === 'excused' ? web : null;
    const failure =
      web === 'false' || stage !== null ? { cause: 'crash', reason: 'web.1 keeps crashing' } : errors;
    ledger.run({
      type: 'release.outcome',
      app: app.id,
      release: current.id,
      launch: { isCanary: false, failure, ...(stage && { hold: { round: 0, stage, type: 'web' } }) },
    });
  }
}
