import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { keepSnapshot } from '../../agent/boot/keep-snapshot.ts';
import { Tasks } from '../../agent/lib/waiting/tasks.ts';
import { DiskProbe } from '../../agent/peer/disks/disk-probe.ts';
import { PeerLoop } from '../../agent/peer/peer-loop.ts';
import { Snapshots } from '../../agent/hosts/snapshots/snapshots.ts';
import { StoredSnapshot } from '../../agent/hosts/snapshots/stored-snapshot.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import { copyLedger } from '../../agent/hosts/sync/copy-ledger.ts';
import { serveOps } from '../../agent/hosts/sync/op-stream.ts';
import { holdingsOf } from '../../src/ledger/author-logs.ts';
import type { PeerEffect } from '../../src/peer/effects.ts';
import { MemoryNetwork } from '../helpers/memory-mesh.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';
import { benches, CLUSTER, foundingOps } from './builders.ts';

const log = pino({ level: 'silent' });
const { signal } = new AbortController();
const TAGS =
  'send sendOps gossip answer probePorts askRouter challenge members dyno oneOffLease removeDyno warm saveNaps release duties holdAddresses address routes alarm'.split(
    ' ',
  ) as PeerEffect['tag'][];
const { state } = benches(1)[0]!;
const PERSIST: PeerEffect = { tag: 'persist', ops: foundingOps(1), records: { fences: {} } };
const lease = { dyno: 'one', slot: 'app/web.1' };
/** Each of these tells someone that earlier writes are stored. */
const PROMISES = [
  { tag: 'answer', result: { ok: true } },
  { tag: 'send', message: { t: 'ops' } },
  { tag: 'send', message: { t: 'lease-vote', ...lease } },
  { tag: 'send', message: { t: 'lease-ask', ...lease } },
  { tag: 'gossip', message: { t: 'ops' } },
  { tag: 'sendOps' },
  { tag: 'release' },
  { tag: 'duties' },
] as unknown as PeerEffect[];
/** These wait only for the write of their own step. */
const STARTS = [{ tag: 'dyno', effect: { tag: 'start' } }] as unknown as PeerEffect[];
const tagsOf = (effects: readonly PeerEffect[]) => effects.map(({ tag }) => tag);

/** The loop with its real store. */
async function openLoop(disk: WatchedDisk, closing = signal) {
  const parts = new AsyncDisposableStack();
  onTestFinished(() => parts.disposeAsync());
  const store = parts.use(await openStore(disk.at('store'), log));
  const snapshots = parts.use(
    new Snapshots({
      dir: disk.at('snapshots'),
      store,
      shunned: new Map(),
      guard: async (ops, apply) => apply(ops),
      stopping: signal,
      log,
    }),
  );
  // The guard drops the timer's events, which have effects of their own.
  const loop = new PeerLoop(state, log, () => {});
  const tasks = new Tasks(log);
  for (const tag of TAGS) loop.perform(tag, () => disk.note(tag));
  keepSnapshot(parts, {
    loop,
    store,
    snapshots,
    tasks,
    closing,
    startOver: () => disk.note('restart'),
    log,
  });
  parts.defer(() => loop.close());
  const after = (...steps: PeerEffect[][]) =>
    disk.steps(() => {
      for (const effects of steps) loop.start({ state, effects });
      return loop.drained;
    });
  return { loop, snapshots, tasks, after };
}

test('a step syncs its writes before it performs any effect', async () => {
  const disk = new WatchedDisk();
  const { after } = await openLoop(disk);
  const effects = [...PROMISES, ...STARTS, { tag: 'routes' } as const];
  expect(await after([PERSIST, ...effects])).toEqual(['sync store: ops fences forks', ...tagsOf(effects)]);
});

test('no sync holds up the news for a guard, whose end may have come nearer', async () => {
  const { after } = await openLoop(new WatchedDisk());
  const news = [{ tag: 'dyno', effect: { tag: 'guard' } }, { tag: 'oneOffLease' }] as unknown as PeerEffect[];
  expect(await after([PERSIST, ...news])).toEqual([...tagsOf(news), 'sync store: ops fences forks']);
});

test('a promise also waits for the sync of an earlier step', async () => {
  const disk = new WatchedDisk();
  const { after } = await openLoop(disk);
  expect(await after([PERSIST], PROMISES)).toEqual(['sync store: ops fences forks', ...tagsOf(PROMISES)]);
});

test('after a failed sync, promises and starts wait for one that succeeds', async () => {
  const disk = new WatchedDisk();
  const { loop, after } = await openLoop(disk);
  const effects = [...PROMISES, ...STARTS];
  disk.failing = 'store';
  loop.changes.listen(() => {
    if (loop.storeError !== null) disk.failing = null;
  });
  const steps = await after([{ tag: 'persist', ops: [], records: { fences: {} } }, ...effects]);
  expect(steps.filter((step) => !step.startsWith('mkdir'))).toEqual([
    'sync store: fences',
    ...tagsOf(effects),
  ]);
});

test('a snapshot is not written unless the store has its ops', async () => {
  const disk = new WatchedDisk();
  await using snapshot = new StoredSnapshot(disk.dir, 'version');
  using commit = vi.spyOn(snapshot.records, 'commit');
  const saving = snapshot.save(
    () => benches(1)[0]!.state,
    () => Promise.reject(new Error('not stored')),
  );
  await expect(saving).rejects.toThrow('not stored');
  expect(commit).not.toHaveBeenCalled();
});

test('a snapshot waits for the writes that are queued in the loop', async () => {
  const disk = new WatchedDisk();
  const { snapshots, after } = await openLoop(disk);
  vi.spyOn(snapshots.current, 'lacks').mockReturnValueOnce(true);
  vi.spyOn(snapshots.current, 'save').mockImplementation(async (_, stored) => {
    await stored?.();
    disk.note('save');
  });
  const steps = await after([PERSIST, { tag: 'persist', ops: [], records: { later: 1 } }]);
  expect(steps.slice(0, 2)).toEqual(['sync store: ops fences forks', 'sync store: later']);
});

test('a snapshot is given up if the agent closes before those writes', async () => {
  const end = new AbortController();
  const { snapshots, after } = await openLoop(new WatchedDisk(), end.signal);
  vi.spyOn(snapshots.current, 'lacks').mockReturnValueOnce(true);
  const save = vi.spyOn(snapshots.current, 'save').mockImplementation(async (_, stored) => {
    const waiting = stored?.();
    end.abort(new Error('closed'));
    await waiting;
  });
  await after([PERSIST]);
  await expect(save.mock.results[0]?.value).rejects.toThrow('closed');
});

test('a snapshot counts as saved only once its records are written', async () => {
  const disk = new WatchedDisk();
  await using snapshot = new StoredSnapshot(disk.dir, 'version');
  vi.spyOn(snapshot.records, 'commit').mockImplementation(() => disk.syncElsewhere('records'));
  expect(await disk.steps(() => snapshot.save(() => benches(1)[0]!.state))).toEqual(['sync records']);
});

test('the choice of a snapshot is durable before a restart', async () => {
  const disk = new WatchedDisk({ snapshots: 'a stray file' });
  const { snapshots, tasks } = await openLoop(disk);
  const damage = () => {
    snapshots.current.records.onDamage(new Error('damaged'));
    return tasks.settled();
  };
  expect(await disk.steps(damage)).toEqual(['sync store: snapshot', 'restart']);
  expect(await disk.steps(() => snapshots.load())).toEqual([
    'rename snapshots snapshots.stray-*',
    'sync .',
    'sync store: snapshot',
  ]);
  expect(await disk.steps(() => snapshots.rebuild(signal))).toEqual(['sync store: snapshot']);
});

test('a copy of the ledger syncs each batch with its position before it counts', async () => {
  const disk = new WatchedDisk();
  await using source = await openStore(disk.at('source'), log);
  await using store = await openStore(disk.at('store'), log);
  await source.append(foundingOps(1));
  const network = new MemoryNetwork();
  const [inviter, mesh] = [network.add('inviter'), network.add('newcomer')];
  serveOps(inviter, source, () => holdingsOf(state.logs));
  const joining = { cluster: CLUSTER, members: [], inviter: inviter.self, heights: {} };
  expect(
    await disk.steps(() =>
      copyLedger(joining, {
        mesh,
        store,
        signal,
        attemptsMax: 1,
        onProgress: ({ obstacle }) => disk.note(obstacle ?? 'progress'),
      }),
    ),
  ).toEqual(['sync store: ops copied', 'progress']);
});

test('a probe calls a disk sound only after a sync', async () => {
  const disk = new WatchedDisk();
  expect(await disk.steps(() => new DiskProbe(disk.dir).look(true))).toEqual(['write .probe', 'sync .probe']);
});
