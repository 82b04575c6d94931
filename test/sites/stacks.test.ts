import { expect, test } from 'vitest';
import { neededBlobs } from '../../agent/data/backups/cluster-archive.ts';
import { slugBlobs, slugFiles } from '../../agent/lib/files/slug-files.ts';
import { describeSlug } from '../../agent/sites/files/describe-slug.ts';
import { fetchSlug } from '../../agent/sites/files/fetch-slug.ts';
import { mustFindApp } from '../../src/api/app.ts';
import { siteStack } from '../../src/api/sites/site-stack.ts';
import { missingBlobs } from '../../src/data/backups/obstacles.ts';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import type { BlobId } from '../../src/ids.ts';
import type { Footing } from '../../src/ledger/apps/footing.ts';
import { retryMark } from '../../src/ledger/cluster/stack-image.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { SlugRef } from '../../src/ledger/releases/release-types.ts';
import { onTodaysStack } from '../../src/ledger/releases/slug-stack.ts';
import { variantKey } from '../../src/ledger/releases/variants.ts';
import { appSites, rolloutOf } from '../../src/ledger/rollouts/rollouts.ts';
import { sightsOf, type Reports } from '../../src/sites/rollouts/sights.ts';
import { beginning, nextProgress, watchSites } from '../../src/sites/rollouts/waves.ts';
import { orderedStacks, wantedStacks } from '../../src/sites/stacks/office-stacks.ts';
import {
  dueStacks,
  getsStackFromOffice,
  reportStacks,
  takesStackOfSlug,
} from '../../src/sites/stacks/site-stacks.ts';
import type { StackReport } from '../../src/sites/stacks/stack-part.ts';
import { blobId, cluster, slugOf, type TestPeer } from '../ledger/builders.ts';
import { setUpChain, siteId, TILL } from './chain.ts';

const [KEY, NAME] = ['x64/trixie', 'kith/stack:trixie'];
const image = (text: string) => ({ id: blobId(text), bytes: 1 });
const fileOf = (blob: BlobId) => ({ blob, sum: blob, contentBytes: 1, isPacked: true });
const offer = (text: string, madeAt: number) => ({
  key: KEY,
  name: NAME,
  madeAt,
  file: fileOf(blobId(text)),
});
const orderOf = (text: string, madeAt: number) => ({
  keys: [KEY],
  wanted: { edition: 'e', images: [offer(text, madeAt)] },
});
const SLUG: SlugRef = {
  ...slugOf('code'),
  arch: 'x64',
  stack: 'debian-13',
  layers: [image('a'), image('node')],
};
const till = (peer: TestPeer) => mustFindApp(peer.view, TILL);

function setStack(peer: TestPeer, text: string, madeAt: number): void {
  peer.run({ type: 'stack.set', name: NAME, arch: KEY, blob: blobId(text), bytes: 1, madeAt });
}

function stand(peer: TestPeer, footing: Footing): void {
  peer.run({
    type: 'stack.footing',
    app: TILL,
    key: KEY,
    from: till(peer).footings?.get(KEY) ?? {},
    footing,
  });
}

function holdBack(peer: TestPeer): void {
  stand(peer, { held: { image: blobId('b'), mark: retryMark(till(peer)), reason: 'it crashed' } });
}

/** Its app was built on the image "a", which "b" has replaced. */
function patched(sites = 1): TestPeer {
  const peer = cluster(1)[0] as TestPeer;
  setUpChain(peer, sites);
  peer.run({ type: 'settings.set', changes: { 'patch-stacks': true } });
  peer.run({ type: 'release.deploy', app: TILL, slug: SLUG, description: '' });
  peer.run({ type: 'formation.scale', app: TILL, updates: [{ type: 'web', quantity: 1 }] });
  setStack(peer, 'b', 20);
  return peer;
}

test('the image that built a slug leaves disks and backups once the app runs on a newer one', () => {
  const peer = patched();
  expect(neededBlobs(peer.view)).toContain(blobId('a'));
  stand(peer, { proven: image('b') });
  expect(neededBlobs(peer.view)).toEqual(new Set(['one', 'code', 'node', 'b'].map(blobId)));
  expect(missingBlobs(peer.view, (blob) => blob === blobId('a'), true)).toEqual([]);
  expect(missingBlobs(peer.view, (blob) => blob === blobId('b'), false)).toHaveLength(1);
});

test('a staged release keeps all of its files, so that it needs no uplink in its window', () => {
  const site = patched();
  stand(site, { proven: image('b') });
  const layers = [image('a on arm')];
  const variant = { ...image('code on arm'), arch: 'arm64', layers, processTypes: {} };
  site.run({ type: 'variant.set', app: TILL, key: variantKey(SLUG), variant });
  site.run({ type: 'stack.set', name: NAME, arch: 'arm64/trixie', blob: blobId('b on arm'), bytes: 1 });
  site.run({ type: 'formation.scale', app: TILL, updates: [{ type: 'web', quantity: 0 }] });
  const kept = () => ['a', 'a on arm'].filter((text) => blobsInReach(site.view).has(blobId(text)));
  expect(kept()).toEqual([]);

  const record = {
    site: siteId(0),
    source: TILL,
    revision: 1,
    staged: { mark: blobId('order'), slug: SLUG, reason: null },
    attempt: null,
    owned: { settings: [], vars: [] },
    copies: {},
  };
  site.run({ type: 'app.ordered', app: TILL, record });

  expect(kept()).toEqual(['a', 'a on arm']);
});

test('an app in the trash keeps the image that it is held on', () => {
  const peer = patched();
  holdBack(peer);
  peer.run({ type: 'app.destroy', app: TILL });
  expect(blobsInReach(peer.view, 0, () => true)).toContain(blobId('a'));
});

test('a slug leaves the cluster on the image that its app runs on', () => {
  const peer = patched();
  expect(onTodaysStack(peer.view, till(peer), SLUG).layers).toEqual([image('b'), image('node')]);
  holdBack(peer);
  expect(onTodaysStack(peer.view, till(peer), SLUG)).toEqual(SLUG);
});

test("a slug of the default stack runs on the host's own system or image where it must", () => {
  const rootOf = (takesDefaultStack: boolean, hasBlob: boolean): string | undefined =>
    slugFiles(
      { path: String, has: () => hasBlob },
      slugBlobs(slugOf('code'), { image: blobId('b'), runtime: { takesDefaultStack } }),
    ).root?.id;
  expect([rootOf(true, true), rootOf(false, true), rootOf(true, false)]).toEqual([
    blobId('b'),
    undefined,
    undefined,
  ]);
});

test('an office sends no image before its own apps run on it', () => {
  const office = patched();
  expect(wantedStacks(office.view)).toMatchObject({ why: 'this cluster has yet to try it with till' });
  holdBack(office);
  expect(wantedStacks(office.view)).toMatchObject({ why: 'this cluster holds it back for till' });
  stand(office, { proven: image('b') });
  expect(wantedStacks(office.view).tag).toBe('stack');
});

test('the waves pass over a site that takes no stacks, and wait while the first site holds the image back', () => {
  const office = patched(3);
  stand(office, { proven: image('b') });
  const rollout = () => rolloutOf(office.view, 'stack');
  let state: StackReport['state'] = 'live';
  const links: Reports = {
    contact: () => ({ isConnected: true, lastAt: 1, bytesThisMonth: 0 }),
    reportOf: (site, { report }) =>
      site === siteId(0)
        ? null
        : report.parse(
            site === siteId(1)
              ? { edition: rollout().current?.edition.id ?? null, state, apps: 'till' }
              : { edition: null, state: 'live', apps: null },
          ),
  };
  const sights = () => sightsOf(office.view, links, rollout());
  const next = () => nextProgress(rollout(), watchSites(new Map(), sights(), 0), 0);
  const { label, mark } = wantedStacks(office.view) as { label: string; mark: string };
  office.run(
    beginning(
      rollout(),
      { label, mark, content: { tag: 'stack', images: [offer('b', 20)] } },
      sights(),
      () => null,
    ),
  );
  expect([1, 2].map((n) => orderedStacks(office.view, siteId(n)).wanted !== null)).toEqual([true, false]);

  for (state of ['preparing', 'waiting', 'held'] as const) expect(next()).toBeNull();
  expect(appSites(office.view).map((link) => siteStack(office.view, links, link)?.reason)).toEqual([
    'New stacks need Kith 0.16.0 at the site',
    'The new stack is held back for till',
    'The new stack waits for earlier sites',
  ]);
  state = 'live';
  expect(next()).toMatchObject({ upTo: siteId(2) });
});

test("a site compares the office's dates, however late its image arrived", () => {
  const site = patched();
  expect([10, 20, 30].map((at) => dueStacks(site.view, orderOf('c', at), 40).length)).toEqual([0, 0, 1]);
  setStack(site, 'b', 30);
  expect(reportStacks(site.view, orderOf('b', 30), 40)).toEqual({
    edition: 'e',
    state: 'waiting',
    apps: 'till',
  });
  holdBack(site);
  expect(reportStacks(site.view, orderOf('b', 30), 40).state).toBe('held');
});

test.each([
  [10, 'b'],
  [30, 'own'],
])(
  'a slug brings an image of day 20 to a site with one of day %i, which then has "%s"',
  async (day, kept) => {
    const [office, site] = [patched(), patched()];
    setStack(site, 'own', day);
    const partsOf = (peer: TestPeer): never =>
      ({
        localPeer: {
          view: () => peer.view,
          peers: () => [{ verdict: 'alive', facts: { arch: 'x64', runtime: 'docker' } }],
          when: async () => true,
          command: async (command: Command) => peer.run(command),
        },
        siteLinks: { reportOf: () => null },
      }) as never;
    const { signal } = new AbortController();
    const shipment = await describeSlug(
      partsOf(office),
      { known: fileOf } as never,
      till(office),
      SLUG,
      signal,
    );
    const fetcher = {
      fetch: async () => new Map(['code', 'node', 'b'].map((text) => [blobId(text), image(text)])),
    };
    await fetchSlug(partsOf(site), fetcher as never, { site: siteId(0), shipment, app: till(site) }, signal);
    expect(site.view.stacks.get(KEY)?.blob).toBe(blobId(kept));
  },
);

test('an image without a date replaces only one that came with the app', () => {
  const site = patched();
  const replaces = (own: string): boolean => {
    site.run({ type: 'stack.set', name: NAME, arch: KEY, blob: blobId(own), bytes: 1 });
    return takesStackOfSlug(site.view, till(site), { key: KEY, name: NAME, blob: blobId('c') }, 40);
  };
  expect([replaces('a'), replaces('own')]).toEqual([true, false]);
});

test('a site leaves only those stacks to its office that the office patches', () => {
  const [office, site] = [patched(), cluster(1)[0] as TestPeer];
  const terms = { name: 'leeds', purpose: 'apps', side: 'site', dialler: 'site' } as const;
  site.run({ type: 'site.set', site: siteId(0), fields: { terms } });
  const gets = (key: string): boolean =>
    getsStackFromOffice(
      site.view,
      { orderOf: (id, { order }) => order.parse(orderedStacks(office.view, id)) },
      key,
    );
  expect([gets(KEY), gets('arm64/trixie')]).toEqual([true, false]);
  office.run({ type: 'settings.set', changes: { 'patch-stacks': false } });
  expect(gets(KEY)).toBe(false);
});

test('a site replaces an image from the future, but not because its own clock is unset', () => {
  const site = patched();
  const today = Date.UTC(2027, 0);
  setStack(site, 'c', Date.UTC(2040, 0));
  expect(dueStacks(site.view, orderOf('d', today), today)).toHaveLength(1);
  expect(dueStacks(site.view, orderOf('d', today), 0)).toEqual([]);
});
