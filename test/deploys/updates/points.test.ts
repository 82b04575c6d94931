import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { blobsInReach } from '../../../src/hosts/blobs/reach.ts';
import { dutiesIn } from '../../../src/ledger/areas.ts';
import type { CommandOf } from '../../../src/ledger/command.ts';
import { SLUGS_IN_REACH } from '../../../src/ledger/releases/recent.ts';
import { POINTS_KEPT } from '../../../src/ledger/restore-points/decide-points.ts';
import {
  POINT_REASONS,
  type JobStage,
  type PointReason,
} from '../../../src/ledger/restore-points/point-types.ts';
import { pointsOf, runningJob } from '../../../src/ledger/restore-points/points.ts';
import { wantedSlots } from '../../../src/dynos/placement/wanted.ts';
import { alarmsIn } from '../../../src/monitoring/problems/alarms.ts';
import { sightOf } from '../../monitoring/problems/sights.ts';
import { unfinishedUpdates } from '../../../src/monitoring/problems/checks/unfinished-updates.ts';
import { entryVersion, hasEntryChanged } from '../../../src/api/updates/entry-version.ts';
import { pointToContinue, RETRY_WITHIN_MS } from '../../../src/api/updates/point-data.ts';
import { addonId } from '../../ledger/addon-builders.ts';
import {
  appId,
  blobId,
  clusterWithApp,
  deploy,
  NOON,
  refusal,
  slugOf,
  sync,
  WEB,
  type TestPeer,
} from '../../ledger/builders.ts';

const app = appId(1);
const MINUTE = 60_000;

function start(id: string, reason: PointReason, to: string | null = null): CommandOf<'point.start'> {
  const head = { id, reason, to, apps: [app], user: 'ann@example.com', at: NOON, revision: null };
  return { type: 'point.start', job: { ...head, holds: true, caches: [], staysStopped: false } };
}

function advance(peer: TestPeer, id: string, stage: JobStage = 'succeeded'): void {
  const share = {
    release: peer.app().current,
    types: [{ type: WEB, quantity: 1, settings: {}, check: null }],
    volumes: [],
    databases: [{ addon: addonId(1), archive: blobId(`dump ${id}`), bytes: 1 }],
  };
  peer.run({
    type: 'point.advance',
    id,
    from: runningJob(peer.app())?.stage ?? 'saving',
    stage,
    error: null,
    saved: stage === 'abandoned' || stage === 'saving' ? {} : { [app]: share },
  });
}

function save(peer: TestPeer, id: string, reason: PointReason, to: string | null = null): void {
  peer.run(start(id, reason, to));
  advance(peer, id);
}

function twoPeers(): readonly [TestPeer, TestPeer] {
  const [a, b] = clusterWithApp(2) as [TestPeer, TestPeer];
  a.run(deploy('old'));
  sync(a, b);
  return [a, b];
}

test('a job stops the app and excludes other jobs until it ends', () => {
  const [peer] = twoPeers();
  peer.run(start('a', 'manual'));
  expect(wantedSlots(peer.view)).toHaveLength(1);
  advance(peer, 'a', 'saving');
  expect(wantedSlots(peer.view)).toEqual([]);
  expect(refusal(peer.decide(start('b', 'manual'))).message).toContain('already being backed up');
  advance(peer, 'a', 'abandoned');
  expect(wantedSlots(peer.view)).toHaveLength(1);
  advance(peer, 'a');
  expect(pointsOf(peer.app())).toEqual([]);
});

test('an admin deletes a point only while no update or job needs it', () => {
  const [peer] = twoPeers();
  const forget = { type: 'point.forget', id: 'first' } as const;
  save(peer, 'first', 'update');
  expect(refusal(peer.decide(forget)).message).toContain('is being updated');
  peer.run({ type: 'point.settle', apps: [app], id: 'first', outcome: 'succeeded' });
  peer.run(start('a', 'manual'));
  expect(refusal(peer.decide(forget)).message).toContain('is being updated');
  advance(peer, 'a', 'abandoned');
  peer.run(forget);
  expect(pointsOf(peer.app())).toEqual([]);
});

test('only later updates displace the way back from an update', () => {
  const [peer] = twoPeers();
  const kept = (): readonly boolean[] =>
    [slugOf('old').id, blobId('dump first')].map((blob) => blobsInReach(peer.view).has(blob));
  save(peer, 'first', 'update');
  peer.run({ type: 'point.settle', apps: [app], id: 'first', outcome: 'succeeded' });
  for (let n = 0; n <= SLUGS_IN_REACH; n += 1) {
    peer.run(deploy(`new ${n}`));
    save(peer, `other ${n}`, n % 2 === 0 ? 'manual' : 'retry');
  }
  expect(pointsOf(peer.app())).toHaveLength(1 + POINTS_KEPT.manual + POINTS_KEPT.retry);
  for (let n = 1; n < POINTS_KEPT.update; n += 1) save(peer, `update ${n}`, 'update');
  expect(kept()).toEqual([true, true]);
  save(peer, 'last', 'update');
  expect(kept()).toEqual([false, false]);
});

test.for(['update', 'return'] as const)(
  'no series of failed %ss displaces the data from before it',
  (reason) => {
    const [peer] = twoPeers();
    for (let n = 0; n < 10; n += 1) {
      save(peer, String(n), reason);
      peer.run({ type: 'point.settle', apps: [app], id: String(n), outcome: 'failed' });
    }
    expect(blobsInReach(peer.view)).toContain(blobId('dump 0'));
    expect(pointsOf(peer.app())).toHaveLength(POINTS_KEPT[reason] + 1);
    peer.run({ type: 'point.settle', apps: [app], id: '9', outcome: 'succeeded' });
    save(peer, 'next', reason);
    expect(pointsOf(peer.app())).toHaveLength(POINTS_KEPT[reason]);
  },
);

test('points without data displace only each other', () => {
  const [peer] = twoPeers();
  save(peer, 'full', 'return');
  peer.run({ type: 'point.settle', apps: [app], id: 'full', outcome: 'succeeded' });
  for (const id of ['a', 'b', 'c', 'd']) {
    peer.run({ type: 'point.start', job: { ...start(id, 'return').job, isEmpty: true } });
    advance(peer, id);
    peer.run({ type: 'point.settle', apps: [app], id, outcome: 'succeeded' });
  }
  expect(pointsOf(peer.app()).map(({ id }) => id)).toEqual(['d', 'c', 'b', 'full']);
});

test('saving the present never displaces the point to go back to', () => {
  const [peer] = twoPeers();
  for (let n = 0; n <= POINTS_KEPT.return; n += 1) {
    save(peer, String(n), 'return', '0');
    peer.run({ type: 'point.settle', apps: [app], id: String(n), outcome: 'succeeded' });
  }
  expect(pointsOf(peer.app()).at(-1)?.id).toBe('0');
});

test('a side of a split that gave up does not start an app that the other side is restoring', () => {
  const [a, b] = twoPeers();
  a.run(start('a', 'return', 'old'));
  sync(a, b);
  advance(a, 'a', 'restoring');
  advance(b, 'a', 'abandoned');
  sync(a, b);
  expect(runningJob(b.app())?.stage).toBe('restoring');
});

test('peers agree in any order, and a stopped app always has a duty', () => {
  const step = fc.tuple(fc.boolean(), fc.constantFrom(...POINT_REASONS, 'sync', 'succeeded', 'abandoned'));
  fc.assert(
    fc.property(fc.array(step, { maxLength: 30, size: 'max' }), (steps) => {
      const [a, b] = twoPeers();
      for (const [n, [isFirst, what]] of steps.entries()) {
        const peer = isFirst ? a : b;
        if (what === 'sync') sync(a, b);
        else if (what === 'succeeded' || what === 'abandoned')
          advance(peer, runningJob(peer.app())?.id ?? '', what);
        else if (peer.try(start(String(n), what)).length > 0) advance(peer, String(n), 'saving');
        expect(dutiesIn(peer.view).some(({ kind }) => kind === 'point')).toBe(
          wantedSlots(peer.view).length === 0,
        );
      }
      sync(a, b);
      expect(a.app().restorePoints).toEqual(b.app().restorePoints);
    }),
    { seed: 1, numRuns: 30 },
  );
});

test('reports an interrupted update, and sooner if it has left the app stopped', () => {
  const [peer] = twoPeers();
  const after = (minutes: number): string =>
    JSON.stringify(
      unfinishedUpdates({ view: peer.view, statuses: [], now: NOON + minutes * MINUTE }, peer.app()),
    );
  peer.run(start('a', 'update'));
  advance(peer, 'a', 'saving');
  expect(after(61)).toContain('for over an hour');
  advance(peer, 'a');
  expect(after(6)).toBe('[]');
  expect(after(61)).toContain('has not finished');
  peer.run({ type: 'formation.scale', app, updates: [{ type: WEB, quantity: 0 }] });
  expect(after(6)).toContain('is stopped');
  const alarm = () =>
    alarmsIn(sightOf(peer.view, [], { now: NOON + 6 * MINUTE }), null).find(
      ({ subject }) => subject === `unfinished-update/${app}`,
    );
  expect(alarm()).toMatchObject({ state: 'bad', notice: { event: 'update.failed' } });
  peer.run({ type: 'point.settle', apps: [app], id: 'a', outcome: 'succeeded' });
  expect(alarm()).toMatchObject({ state: 'good', notice: { event: 'update.ok' } });
  expect(after(61)).toBe('[]');
});

test('an attempt continues an unfinished update only within a day', () => {
  const [peer] = twoPeers();
  save(peer, 'a', 'update');
  save(peer, 'b', 'retry');
  expect(pointToContinue([peer.app()], NOON + RETRY_WITHIN_MS - 1)?.id).toBe('a');
  expect(pointToContinue([peer.app()], NOON + RETRY_WITHIN_MS)).toBeNull();
});

test("an entry has changed if its services or tags have, but not its description or the user's image", () => {
  const [peer] = twoPeers();
  const image = 'nas.lan/library/wiki:1';
  peer.run({
    type: 'release.deploy',
    app,
    slug: { ...slugOf('image'), origin: { image, digest: 'd', commands: {} } },
    description: '',
  });
  const installed = { version: entryVersion('x-kith:\n  summary: A\n\nservices: a\n'), isEdited: false };
  const differs = (text: string, wanted: string, images = [image]): boolean =>
    hasEntryChanged({ services: [{ service: 'app', app: peer.app(), images }] }, installed, {
      version: entryVersion(text),
      images: { app: wanted },
    });
  expect(differs('x-kith:\n  summary: B\n# Note\nservices: a', 'wiki:1')).toBe(false);
  expect(differs('services: b', 'wiki:1')).toBe(true);
  expect(differs('services: a', 'wiki:2')).toBe(true);
  expect(differs('services: a', 'wiki:2', [])).toBe(false);
});
