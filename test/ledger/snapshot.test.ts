import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import { revisionOf } from '../../src/ledger/apps/autosleep.ts';
import { vectorOf } from '../../src/ledger/author-logs.ts';
import { importedReleasesOf } from '../../src/ledger/imports/decide-import.ts';
import { jobsIn } from '../../src/ledger/jobs/jobs-of.ts';
import { emptyLedger, withStoredOps, type Ledger } from '../../src/ledger/ledger.ts';
import { LedgerSnapshot } from '../../src/ledger/snapshots/snapshot.ts';
import { fromTaggedJson, toTaggedJson } from '../../src/ledger/snapshots/tagged-json.ts';
import { appId, clusterWithApp, deploy, NOON, setConfig, sync, type TestPeer } from './builders.ts';
import { canonicalView } from './canonical-view.ts';
import { arbitrarySteps, play } from './histories.ts';
import { IMAGE_HAPPENINGS, imageCommand, setTag } from './image-history.ts';

class CountedRecords extends Map<string, string> {
  reads = 0;

  override get(key: string): string | undefined {
    this.reads += 1;
    return super.get(key);
  }
}

/** Restarts the peer from a new snapshot. */
function restart(peer: TestPeer): CountedRecords {
  const records = new CountedRecords();
  new LedgerSnapshot(records, 'v').save(withStoredOps(emptyLedger(), peer.ops, NOON));
  ({ fold: peer.fold, logs: peer.logs } = new LedgerSnapshot(records, 'v').load() as Ledger);
  return records;
}

const turns = fc.array(
  fc.record({ ops: fc.integer({ min: 1, max: 12 }), next: fc.constantFrom('go on', 'save', 'restart') }),
  { minLength: 1, maxLength: 5 },
);

test('a snapshot plus the other ops equals the fold of all ops', () => {
  fc.assert(
    fc.property(arbitrarySteps(70), turns, fc.boolean(), (steps, turns, isByAuthor) => {
      const played = play(steps).ops;
      // A clone of the founder forks its log, and builds on the app's first releases.
      const clone = clusterWithApp(4)[0] as TestPeer;
      const ops = [...played, ...clone.run(setConfig({ A: 'late' })), ...clone.run(deploy('late'))];
      if (isByAuthor) ops.sort((a, b) => a.op.author.localeCompare(b.op.author));
      const whole = withStoredOps(emptyLedger(), ops, NOON);
      const replay = (ledger: Ledger): Ledger => {
        const records = new Map<string, string>();
        let snapshot = new LedgerSnapshot(records, 'v');
        for (const rest = [...ops]; rest.length > 0;) {
          for (const turn of turns) {
            ledger = withStoredOps(ledger, rest.splice(0, turn.ops), NOON);
            if (turn.next !== 'go on') snapshot.save(ledger);
            if (turn.next !== 'restart') continue;
            snapshot = new LedgerSnapshot(records, 'v');
            ledger = snapshot.load() as Ledger;
          }
        }
        return ledger;
      };
      const first = replay(emptyLedger());
      const last = first.fold.needsRefold ? replay(emptyLedger(new Map(), first.fold.membership)) : first;
      expect(last.fold.needsRefold).toBe(false);
      expect(canonicalView(last.fold.view)).toBe(canonicalView(whole.fold.view));
      expect(vectorOf(last.logs)).toEqual(vectorOf(whole.logs));
      for (const { releases, releasesSucceeded } of last.fold.view.apps
        .values()
        .filter((app) => !app.hasEnded))
        expect([...releases.values()].filter(({ status }) => status === 'succeeded')).toHaveLength(
          releasesSucceeded,
        );
    }),
    { seed: 1, numRuns: 40 },
  );
});

test('a start, a write, a merge and routine work read no more records after a longer history', () => {
  const readsAfter = (releases: number): number => {
    const [a, b] = clusterWithApp(2) as [TestPeer, TestPeer];
    a.run(setConfig({ ANCIENT: 'old' }));
    for (let n = 0; n < releases; n += 1) a.run(deploy(`slug ${n}`));
    sync(a, b);
    const records = restart(a);
    a.run(setConfig({ OTHER: 'new' }));
    a.receive(b.run(setConfig({ ANCIENT: 'new' })));
    a.run({ type: 'release.merge', app: appId(1) });
    expect(a.config('ANCIENT')).toBe('new');
    blobsInReach(a.view);
    jobsIn(a.view);
    revisionOf(a.app());
    return records.reads;
  };
  expect(readsAfter(100)).toBe(readsAfter(25));
});

test('a start does not read removed tags or imported releases, and a removed tag can return', () => {
  const [peer] = clusterWithApp(1) as [TestPeer];
  const startBytes = (): number =>
    [...restart(peer)].reduce((sum, [key, text]) => sum + (key.startsWith('part/app') ? text.length : 0), 0);
  const push = (from: number): void => {
    for (let n = from; n < from + 50; n += 1) {
      peer.run(setTag(`commit-${n}`, `${n}`));
      peer.run(imageCommand('history', 1, String.fromCharCode(n)));
    }
  };
  for (const what of IMAGE_HAPPENINGS) peer.run(imageCommand(what, 1, 'a'));
  expect(peer.view.quarantined.size).toBe(0);
  push(100);
  const before = startBytes();
  push(150);
  expect(startBytes() - before).toBeLessThan(100);
  peer.wall -= 3_600_000;
  expect(peer.run(setTag('commit-100', 'again'))[0]?.op.parents).toHaveLength(1);
  expect(peer.app().imageTags.has('web:commit-100')).toBe(true);
  expect(importedReleasesOf(peer.app())).toHaveLength(101);
});

test('releases share their config, and old ones remain usable for rollback', () => {
  const [peer] = clusterWithApp(1) as [TestPeer];
  peer.run(setConfig(Object.fromEntries(Array.from({ length: 50 }, (_, n) => [`VAR_${n}`, 'first']))));
  peer.run(deploy('one'));
  const to = peer.app().current ?? expect.unreachable();
  for (let n = 0; n < 40; n += 1) peer.run(setConfig({ VAR_0: `${n}` }));
  const copies = [...restart(peer)].filter(
    ([key, text]) => key.endsWith('/config') && text.includes('VAR_49'),
  );
  expect(copies).toHaveLength(1);
  peer.run({ type: 'release.rollback', app: appId(1), to });
  expect(peer.config('VAR_0')).toBe('first');
});

test('unset names count toward neither the config limit nor the size of a rollback', () => {
  const [peer] = clusterWithApp(1) as [TestPeer];
  peer.run(deploy('one'));
  const to = peer.app().current ?? expect.unreachable();
  for (let round = 0; round < 8; round += 1) {
    const names = Array.from({ length: 400 }, (_, n) => `V_${round}_${n}_`.padEnd(100, 'X'));
    for (const value of ['set', null])
      peer.run(setConfig(Object.fromEntries(names.map((name) => [name, value]))));
  }
  expect(peer.run({ type: 'release.rollback', app: appId(1), to })[0]?.bytes.length).toBeLessThan(2_000);
});

test.each([
  ['unset', null],
  ['write', 'concurrent'],
])('releases forget unset names, and the later %s still wins a merge', (later, expected) => {
  const [a, b] = clusterWithApp(2) as [TestPeer, TestPeer];
  a.run(setConfig({ KEY: 'old', UNTOUCHED: 'old' }));
  sync(a, b);
  (later === 'unset' ? a : b).wall += 10_000;
  b.run(setConfig({ KEY: 'concurrent' }));
  a.run(setConfig({ KEY: null, UNTOUCHED: null }));
  for (let n = 0; n < 100; n += 1) a.run(setConfig({ [`VAR_${n}`]: null, [`VAR_${n + 1}`]: 'set' }));
  expect(a.app().config.size).toBeLessThan(25);
  expect(a.app().config.has('KEY')).toBe(false);
  restart(a);
  sync(a, b);
  b.receive(a.run({ type: 'release.merge', app: appId(1) }));
  for (const peer of [a, b]) expect([peer.config('KEY'), peer.config('UNTOUCHED')]).toEqual([expected, null]);
});

test('field names that look like tags survive a snapshot', () => {
  const value = [JSON.parse('{"__proto__":{"a":1}}'), { $: 'map', v: 1 }, new Set([undefined, Infinity])];
  const refuse = (): never => expect.unreachable();
  expect(fromTaggedJson(toTaggedJson(value, refuse), refuse)).toEqual(value);
});
