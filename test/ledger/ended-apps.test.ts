import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { endsWithApp, leftovers } from '../../src/data/backups/review-backups.ts';
import { nextServerId } from '../../src/data/databases/redis/extra-servers.ts';
import { planVolumes } from '../../src/data/volumes/plan-volumes.ts';
import type { PipelineId, SetupId, VolumeId } from '../../src/ids.ts';
import { addonDuties } from '../../src/ledger/addons/addon-work.ts';
import { comingEnds, dueEnds } from '../../src/ledger/apps/trash/due-ends.ts';
import { trashedApps } from '../../src/ledger/apps/trash/trashed-apps.ts';
import type { BackupOutcome, BackupSchedule } from '../../src/ledger/backups/backup-types.ts';
import { backupSubjectText } from '../../src/ledger/backups/describe-backup.ts';
import { storedBackups } from '../../src/ledger/backups/stored-backups.ts';
import type { Command } from '../../src/ledger/command.ts';
import { applyOps } from '../../src/ledger/fold.ts';
import { emptyLedger, withStoredOps } from '../../src/ledger/ledger.ts';
import { isHistory, LedgerSnapshot } from '../../src/ledger/snapshots/snapshot.ts';
import { addonAt, addonId, createAddon, settleAddon } from './addon-builders.ts';
import {
  appId,
  blobId,
  cluster,
  clusterWithApp,
  createApp,
  deploy,
  NOON,
  refusal,
  restoreApp,
  sealed,
  setConfig,
  sync,
  type TestPeer,
} from './builders.ts';
import { canonicalView } from './canonical-view.ts';

const DAY_MS = 86_400_000;
const app = appId(1);
const DESTROY = { type: 'app.destroy', app } as const;
const DUMP = {
  type: 'addon.dump',
  app,
  addon: addonId(1),
  stored: { archive: blobId('dump'), bytes: 4 },
  fault: null,
} as const;

function run(peer: TestPeer, ...commands: readonly Command[]): void {
  for (const command of commands) peer.run(command);
}

function pair(...commands: readonly Command[]): [TestPeer, TestPeer] {
  const [a, b] = clusterWithApp(2) as [TestPeer, TestPeer];
  run(a, ...commands);
  sync(a, b);
  return [a, b];
}

function end(peer: TestPeer): void {
  peer.run({ type: 'app.end', ends: comingEnds(peer.fold) });
}

/** Heals the split. Every order of the ops must give the same view, even with a restart after each. */
function meet(a: TestPeer, b: TestPeer): void {
  sync(a, b);
  fc.assert(
    fc.property(fc.shuffledSubarray([...a.ops], { minLength: a.ops.length }), (ops) => {
      const records = new Map<string, string>();
      let [snapshot, ledger] = [new LedgerSnapshot(records, 'v'), emptyLedger()];
      for (const op of ops) {
        snapshot.save({ ...ledger, fold: applyOps(ledger.fold, [op]) });
        snapshot = new LedgerSnapshot(records, 'v');
        ledger = snapshot.load()!;
      }
      expect(canonicalView(ledger.fold.view)).toBe(canonicalView(b.view));
    }),
    { seed: 1, numRuns: 10, examples: [[[...a.ops]], [[...b.ops]]] },
  );
}

test('an app ends only after a week by the date and a week of running time', () => {
  const [a] = pair(DESTROY);
  const due = (ranDays: number, days: number) =>
    dueEnds(a.fold, new Map([[comingEnds(a.fold)[0]!.mark, ranDays * DAY_MS]]), NOON + days * DAY_MS).length;
  expect([due(6.9, 9_000), due(9_000, 6.9), due(7.1, 7.1)]).toEqual([0, 0, 1]);
});

test('an ended app is in no trash, and a start does not load its settings', () => {
  const [a] = pair(
    { type: 'domain.add', app, hostname: 'www.example.com', domain: app },
    deploy('one'),
    DESTROY,
  );
  const loaded = (): string => {
    const records = new Map<string, string>();
    new LedgerSnapshot(records, 'v').save(withStoredOps(emptyLedger(), a.ops, NOON));
    return [...records].filter(([key]) => !isHistory(key) && key.includes(app)).join();
  };
  expect(loaded()).toContain(blobId('one'));
  end(a);
  for (const text of [blobId('one'), 'www.example.com']) expect(loaded()).not.toContain(text);
  expect([...a.app().releases.values()].at(-1)?.slug?.id).toBe(blobId('one'));
  expect(trashedApps(a.view, 0)).toEqual([]);
  expect(refusal(a.decide(restoreApp(a.app()))).message).toContain('deleted from the trash');
  expect(a.decide(createApp()).ok).toBe(false);
});

test('a concurrent restore brings the whole app back, and its next destruction gets a new week', () => {
  const [a, b] = pair(setConfig({ KEY: 'kept' }), deploy('one'), DESTROY);
  const ends = comingEnds(a.fold);
  end(a);
  b.run(restoreApp(b.app()));
  meet(a, b);
  expect([a.view.names.get('blog'), a.config('KEY')]).toEqual([app, 'kept']);
  a.run(DESTROY);
  expect(a.run({ type: 'app.end', ends })).toEqual([]);
  expect(trashedApps(a.view, NOON)).toHaveLength(1);
});

test('an app waits for its add-ons, and for the week of their dumps', () => {
  const [a] = pair(createAddon(), settleAddon(1, 'provisioned'), DESTROY);
  expect(comingEnds(a.fold)).toEqual([]);
  a.wall += 30 * DAY_MS;
  run(a, DUMP, settleAddon(1, 'deprovisioned'));
  const ages = new Map(comingEnds(a.fold).map(({ mark }) => [mark, Infinity]));
  expect([36, 38].map((days) => dueEnds(a.fold, ages, NOON + days * DAY_MS).length)).toEqual([0, 1]);
});

test('an add-on from behind a split is still removed, and its dump gets its week', () => {
  const [a, b] = pair();
  a.run(DESTROY);
  end(a);
  run(b, createAddon(), settleAddon(1, 'provisioned'));
  meet(a, b);
  expect(addonDuties(a.view)).toHaveLength(1);
  expect(addonAt(a).config.size).toBe(1);
  run(a, DUMP, settleAddon(1, 'deprovisioned'));
  expect(a.app().hasEnded).toBeUndefined();
  end(a);
  meet(a, b);
  expect(b.app().hasEnded).toBe(true);
});

test.for([true, false])(
  'a host that was away gives up a volume only if the user knew of it: %s',
  (isKnown) => {
    const [a, b] = pair();
    const [volume, copy] = [appId(9) as string as VolumeId, 'a'.repeat(16)];
    b.run({ type: 'volume.create', app, volume, name: 'data', place: { peer: b.id, copy } });
    b.run({ type: 'volume.ready', app, volume, by: b.id, copy });
    if (isKnown) sync(a, b);
    a.run(DESTROY);
    end(a);
    b.run(deploy('late'));
    meet(a, b);
    expect(b.app().hasEnded).toBe(true);
    expect(planVolumes(b.view, b.id, [{ volume, copy, state: 'live' }], new Set())).toEqual([
      { tag: 'discard', volume, copy, ...(!isKnown && { isOverruled: true }) },
    ]);
  },
);

describe('backups of a review app', () => {
  const pipeline = appId(7) as string as PipelineId;

  function withReviewApp(): [TestPeer, TestPeer, BackupSchedule] {
    const [a, b] = cluster(2) as [TestPeer, TestPeer];
    const setup = {
      setup: appId(8) as string as SetupId,
      build: appId(8),
      source: blobId('source'),
      version: null,
      env: {},
      buildpacks: null,
      review: { pipeline, branch: 'red', prNumber: 1 },
    };
    const schedule: BackupSchedule = {
      id: '0000000a',
      subject: { type: 'database', app, addon: addonId(1) },
      target: { type: 'peer', peer: a.id },
      cron: '0 3 * * *',
      zone: 'UTC',
      keep: 7,
      passphrase: null,
      isEnded: false,
      isInherited: true,
    };
    run(
      a,
      { type: 'pipeline.set', pipeline, name: 'shop' },
      { type: 'setup.create', app, name: 'shop-red', fallbackName: 'red-fog-1', setup },
      createAddon(1, { name: 'orders', service: 'kith-redis' }),
      settleAddon(1, 'provisioned'),
      { type: 'backup.schedule', schedule },
    );
    sync(a, b);
    return [a, b, schedule];
  }

  function backUp(peer: TestPeer, fields: Partial<BackupOutcome> = {}) {
    const file = { name: null, sha256: blobId(`${peer.wall}`), bytes: 1, passphrase: null };
    const outcome = { schedule: '0000000a', attempts: 1, peer: peer.id, at: peer.wall, file, error: null };
    return peer.run({ type: 'backup.run', outcome: { ...outcome, ...fields } })[0]!.id;
  }

  test('are marked only if nobody asked for them', () => {
    const [a, , schedule] = withReviewApp();
    const { isInherited: _, ...own } = schedule;
    expect(endsWithApp(a.view, schedule, false)).toBe(true);
    expect(endsWithApp(a.view, schedule, true)).toBe(false);
    expect(endsWithApp(a.view, own, false)).toBe(false);
    expect(endsWithApp(pair()[0].view, schedule, false)).toBe(false);
    a.run({ type: 'coupling.set', app, coupling: { pipeline, stage: 'staging' } });
    expect(endsWithApp(a.view, schedule, false)).toBe(false);
  });

  test('go with the app only if they are marked', () => {
    const [a] = withReviewApp();
    backUp(a);
    const marked = backUp(a, { endsWithApp: true });
    run(a, DESTROY, settleAddon(1, 'deprovisioned'));
    expect(leftovers(a.view)).toEqual([]);
    end(a);
    expect(leftovers(a.view)).toMatchObject([{ run: { id: marked } }]);
    a.run({ type: 'backup.forget', run: marked });
    expect(leftovers(a.view)).toEqual([]);
  });

  test('include those of its Redis server', () => {
    const [a, , model] = withReviewApp();
    const server = nextServerId(a.view, addonAt(a));
    const schedule = {
      ...model,
      id: '0000000b',
      subject: { type: 'volume', app: server, name: 'data' },
    } as const;
    run(
      a,
      { type: 'app.create', app: server, name: 'server', fallbackName: 'red-fog-2' },
      { type: 'config.patch', app: server, config: { KITH_PROVIDER: sealed('x'), KITH_ADDON: sealed('y') } },
      { type: 'backup.schedule', schedule },
    );
    expect(endsWithApp(a.view, schedule, false)).toBe(true);
    const marked = backUp(a, { schedule: schedule.id, endsWithApp: true });
    a.run({ type: 'app.destroy', app: server });
    end(a);
    expect(leftovers(a.view)).toMatchObject([{ run: { id: marked } }]);
  });

  test('stay listed if they arrive after their schedule has gone', () => {
    const [a, b, schedule] = withReviewApp();
    run(a, DESTROY, settleAddon(1, 'deprovisioned'));
    end(a);
    expect(leftovers(a.view)).toEqual([{ schedule, run: null }]);
    a.run({ type: 'backup.schedule', schedule: { ...schedule, isEnded: true, isRetired: true } });
    expect(a.view.backups.schedules.size).toBe(0);
    const late = backUp(b);
    b.run({
      type: 'restic.check',
      check: { schedule: schedule.id, repository: 'kith-a', at: NOON, passed: 1, error: null },
    });
    meet(a, b);
    const listed = storedBackups(a.view).map((each) => backupSubjectText(a.view, each.schedule.subject));
    expect(listed).toEqual(['database orders of shop-red']);
    a.run({ type: 'backup.forget', run: late });
    meet(a, b);
    expect(b.view.backups).toEqual({ schedules: new Map(), checks: new Map(), runs: [] });
  });
});
