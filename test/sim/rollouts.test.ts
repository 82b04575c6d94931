import { expect, test } from 'vitest';
import { planOf, rolloutOf } from '../../src/ledger/rollouts/rollouts.ts';
import type { AppOrder } from '../../src/sites/apps/apps-part.ts';
import { blobId, deploy } from '../ledger/builders.ts';
import { canonicalView } from '../ledger/canonical-view.ts';
import { Leader, orderAt, rollBack, setUpChain, siteId, TILL } from '../sites/chain.ts';
import { LedgerStage, STAGE_SEEDS, type StageHost } from './ledger-stage.ts';

const ROUND_MS = 60_000;
const WAIT_MS = 3 * ROUND_MS;
const SITES = 8;

/** `via` is the office's host that the site is connected to. */
type Site = { readonly id: string; via: StageHost | undefined; order: AppOrder | undefined };

test.each(STAGE_SEEDS)(
  'no bad release passes the first site, holds last, and a return waits for nothing (seed %i)',
  (seed) => {
    const first = siteId(seed % SITES);
    const stage = new LedgerStage(seed, (founder) =>
      setUpChain(founder, SITES, { first: [first], waitSeconds: WAIT_MS / 1_000, at: '0 3 * * *' }),
    );
    const { random, hosts } = stage;
    const sites = Array.from({ length: SITES }, (_, n): Site => ({
      id: siteId(n),
      via: undefined,
      order: undefined,
    }));
    const lost = siteId((seed + 1) % SITES);
    const leaders = new Map(hosts.map((host) => [host, new Leader(host.peer)]));
    /** How long each bad slug runs before it crashes. */
    const badAfterMs = new Map<string, number>();
    const triedAt = new Map<string, number>();
    const ranMs = ({ version }: AppOrder): number => stage.now - (triedAt.get(version) ?? stage.now);

    const provenSlugs = new Set<string>();
    const held = siteId((seed + 2) % SITES);

    const act = (host: StageHost): void => {
      const leader = leaders.get(host) as Leader;
      for (const site of sites) {
        const given = orderAt(host.peer, site.id);
        const hold = planOf(host.peer.view, TILL).holds?.[site.id];
        if (hold !== undefined) expect(given?.version).toBe(hold);
        if (given !== undefined && site.id !== first) {
          expect(badAfterMs.has(given.slug.slug.id)).toBe(false);
          const edition = rolloutOf(host.peer.view, TILL).passed.find(({ id }) => id === given.version);
          if (edition?.returnsTo === undefined) expect(ranMs(given)).toBeGreaterThanOrEqual(WAIT_MS);
          else expect(provenSlugs).toContain(given.slug.slug.id);
        }
        if (site.via === host) site.order = given;
        const { order } = site;
        if (order && site.id === first && !triedAt.has(order.version)) triedAt.set(order.version, stage.now);
        if (given && ranMs(given) >= WAIT_MS) provenSlugs.add(given.slug.slug.id);
        const isConnected = stage.reachedBy(host).some((each) => each === site.via);
        leader.away[isConnected ? 'delete' : 'add'](site.id);
        if (order && isConnected)
          leader.hear(
            site.id,
            order,
            ranMs(order) >= (badAfterMs.get(order.slug.slug.id) ?? Infinity) ? 'failed' : 'live',
          );
      }
      // Two peers may briefly have the same duty.
      if (stage.reachedBy(host)[0] === host || random.chance(0.1)) leader.look(ROUND_MS);
      else leader.restart();
    };

    for (let round = 0; round < 120; round += 1) {
      for (const site of sites)
        if (site.id !== lost && random.chance(0.2))
          site.via = random.chance(0.8) ? random.pick(hosts) : undefined;
      if (random.chance(0.06)) {
        if (random.chance(0.5)) badAfterMs.set(blobId(`slug ${round}`), random.int(0, 3) * ROUND_MS);
        random.pick(hosts)?.peer.try(deploy(`slug ${round}`));
      }
      const { peer } = random.pick(hosts) as StageHost;
      const release = random.pick([...(peer.view.apps.get(TILL)?.releases.values() ?? [])]);
      if (release && random.chance(0.05)) peer.try({ type: 'release.rollback', app: TILL, to: release.id });
      const { approved, pinned } = rolloutOf(peer.view, TILL);
      if (approved && random.chance(0.05))
        peer.try({
          type: 'rollout.plan',
          subject: TILL,
          change: { holds: pinned.size > 0 ? {} : { [held]: approved.id } },
        });
      stage.play(1, ROUND_MS, act);
      for (const [host, leader] of leaders) if (!host.isOn) leader.restart();
    }
    stage.heal();
    for (const site of sites) if (site.id !== lost) site.via = random.pick(hosts);
    const { peer: office } = hosts[0] as StageHost;
    office.run({ type: 'rollout.plan', subject: TILL, change: { holds: {} } });
    office.run(deploy('last'));
    stage.play(25, ROUND_MS, act);

    expect(new Set(hosts.map(({ peer }) => canonicalView(peer.view))).size).toBe(1);
    for (const { peer } of hosts) {
      expect(rolloutOf(peer.view, TILL).current?.progress.tag).toBe('done');
      for (const { id } of sites) expect(orderAt(peer, id)?.slug.slug.id).toBe(blobId('last'));
    }

    const good = orderAt(office, first)?.release ?? '';
    office.run(deploy('regretted'));
    stage.play(25, ROUND_MS, act);
    for (const site of sites) site.via = undefined;
    rollBack(office, good);
    stage.play(2, ROUND_MS, act);
    for (const [{ peer }, leader] of leaders)
      for (const { id } of sites)
        expect(orderAt(peer, id, leader)).toMatchObject({ at: null, slug: { slug: { id: blobId('last') } } });
  },
);
