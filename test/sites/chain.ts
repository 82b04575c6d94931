import type { LinkPart } from '../../src/interfaces/site-links.ts';
import type { RolloutPlan } from '../../src/ledger/rollouts/rollout-types.ts';
import { planOf, rolloutOf } from '../../src/ledger/rollouts/rollouts.ts';
import type { AppOrder, AppReport } from '../../src/sites/apps/apps-part.ts';
import { orderedApps } from '../../src/sites/rollouts/orders.ts';
import { sightsOf, type Reports } from '../../src/sites/rollouts/sights.ts';
import { wantedAtSites } from '../../src/sites/rollouts/wanted.ts';
import {
  beginning,
  mustBegin,
  nextProgress,
  watchSites,
  type Watch,
} from '../../src/sites/rollouts/waves.ts';
import { appId, createApp, deploy, unsealed, type TestPeer } from '../ledger/builders.ts';
import { mustFindApp } from '../../src/api/app.ts';
import { mustFindRelease } from '../../src/api/deploys/release.ts';

export const TILL = appId(1);
/** Sites take their turns in the order of `n`. */
export const siteId = (n: number): string => `00000000-0000-4000-8000-${String(n).padStart(12, '0')}`;

/** Gives an office an app without dynos, and sites that run it. Site 0 is the first. */
export function setUpChain(peer: TestPeer, sites: number, change: Partial<RolloutPlan> = {}): void {
  peer.run(createApp(1, 'till'));
  peer.run(deploy('one'));
  peer.run({ type: 'formation.scale', app: TILL, updates: [{ type: 'web', quantity: 0 }] });
  for (let n = 0; n < sites; n += 1) {
    const terms = { name: `shop-${n}`, purpose: 'apps', side: 'office', dialler: 'site' } as const;
    peer.run({ type: 'site.set', site: siteId(n), fields: { terms } });
  }
  peer.run({ type: 'rollout.plan', subject: TILL, change: { isOn: true, first: [siteId(0)], ...change } });
}

export function orderAt(
  peer: TestPeer,
  site: string,
  links: Reports = new Leader(peer),
): AppOrder | undefined {
  return orderedApps(peer.view, site, (_owner, _key, value) => unsealed(value) ?? '', links)[0];
}

export function rollBack(peer: TestPeer, release: string): void {
  peer.run({
    type: 'release.rollback',
    app: TILL,
    to: mustFindRelease(mustFindApp(peer.view, TILL), release).id,
  });
}

/** An office's host with the duty. It follows agent/sites/rollouts/lead-rollout.ts. */
export class Leader implements Reports {
  readonly peer: TestPeer;
  readonly away = new Set<string>();
  readonly unfit = new Map<string, string>();
  readonly #reports = new Map<string, AppReport>();
  #watch: Watch = new Map();
  #edition: string | undefined;

  constructor(peer: TestPeer) {
    this.peer = peer;
  }

  contact(site: string): ReturnType<Reports['contact']> {
    return { isConnected: !this.away.has(site), lastAt: null, bytesThisMonth: 0 };
  }

  reportOf<Report>(site: string, part: LinkPart<unknown, Report>): Report | null {
    return this.#reports.has(site) ? part.report.parse({ apps: [this.#reports.get(site)] }) : null;
  }

  hear(
    site: string,
    { app, version, release, varsMark }: AppOrder,
    state: AppReport['state'],
    code: AppReport['code'] = 'ordered',
  ): void {
    const reason = state === 'failed' ? 'It\u0007\ncrashed' : null;
    this.#reports.set(site, {
      app,
      version,
      release,
      varsMark,
      state,
      code,
      running: state === 'changed' ? null : release,
      reason,
    });
  }

  restart(): void {
    this.#watch = new Map();
  }

  look(elapsedMs: number): void {
    const { peer } = this;
    const rollout = rolloutOf(peer.view, TILL);
    const { current } = rollout;
    const sites = sightsOf(peer.view, this, rollout);
    if (this.#edition !== current?.edition.id) this.restart();
    this.#edition = current?.edition.id;
    this.#watch = watchSites(this.#watch, sites, elapsedMs);
    const progress = nextProgress(rollout, this.#watch, planOf(peer.view, TILL).waitSeconds * 1_000);
    const wanted = wantedAtSites(peer.view, [], TILL);
    const isDue = wanted.tag === 'app' && mustBegin(rollout, wanted, sites);
    if (current !== null && progress !== null && (!isDue || progress.tag !== 'rolling'))
      peer.run({ type: 'rollout.step', subject: TILL, after: current.op, progress });
    else if (isDue) {
      const { label, mark, frozen, slug, returnsTo } = wanted;
      const files = [{ blob: slug.id, sum: slug.id, contentBytes: 1, isPacked: true }];
      const content = { tag: 'app', frozen, shipment: { slug, variants: [], stacks: [], files } } as const;
      peer.run(
        beginning(
          rollout,
          { label, mark, content, returnsTo },
          sites,
          (site) => this.unfit.get(site) ?? null,
        ),
      );
    }
  }
}
