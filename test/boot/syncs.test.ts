import { pino } from 'pino';
import { expect, test } from 'vitest';
import { ArrivalWatch } from '../../agent/boot/arrival-watch.ts';
import { confirmSeed, loadSeed } from '../../agent/boot/data-dir.ts';
import { readPast } from '../../agent/boot/past.ts';
import { noteStarted, watchForPoison } from '../../agent/boot/poison.ts';
import { renewLeases } from '../../agent/boot/renew-leases.ts';
import { DataKeys } from '../../agent/hosts/keys/data-keys.ts';
import { keepSpare } from '../../agent/hosts/lib/spare-file.ts';
import { noteRuntime } from '../../agent/dynos/runtimes/last-runtime.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import { electorateId } from '../../src/dynos/leases/electorate.ts';
import type { LeaseAsk } from '../../src/dynos/leases/lease.ts';
import { emptyLedger } from '../../src/ledger/ledger.ts';
import { MemoryNetwork } from '../helpers/memory-mesh.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';
import { storedOp } from '../hosts/store/ops.ts';

const log = pino({ level: 'silent' });

test('a new identity and its spare copy are durable before their use', async () => {
  const disk = new WatchedDisk();
  expect(await disk.steps(() => confirmSeed(disk.dir, loadSeed(disk.dir), emptyLedger()))).toEqual([
    'replace key',
    'replace key-origin',
    'mkdir spare',
    'replace spare/key',
    'sync .',
  ]);
});

test('a data key is durable twice before it seals anything', async () => {
  const disk = new WatchedDisk();
  expect(await disk.steps(() => new DataKeys(disk.dir).create())).toEqual([
    'replace keys.json',
    'mkdir spare',
    'replace spare/keys.json',
    'sync .',
  ]);
});

test('an old spare copy goes if the new one cannot be synced', async () => {
  const disk = new WatchedDisk({ spare: 'old' });
  disk.failing = 'spare.new';
  expect(await disk.steps(() => keepSpare(disk.at('spare'), 'new'))).toEqual([
    'write spare.new',
    'rm spare.new',
    'rm spare',
  ]);
});

test('the choice of a runtime is durable', async () => {
  const disk = new WatchedDisk();
  expect(await disk.steps(() => noteRuntime(disk.dir, 'process'))).toEqual(['replace runtime']);
});

test('a new incarnation is synced before its use', async () => {
  const disk = new WatchedDisk();
  await using store = await openStore(disk.dir, log);
  expect(await disk.steps(() => readPast(store))).toEqual([
    'sync store: incarnation epoch snapshotIncarnation',
  ]);
  disk.failing = 'store';
  await expect(disk.steps(() => readPast(store))).rejects.toThrow('EIO');
});

test('a crash is durably forgotten once it has been counted', async () => {
  const disk = new WatchedDisk({ arriving: '1 op\n' });
  expect(await disk.steps(() => new ArrivalWatch(disk.at('arriving'))[Symbol.dispose]())).toEqual([
    'write arriving',
    'sync arriving',
  ]);
});

test('a suspect op is durably named before it is applied', async () => {
  const disk = new WatchedDisk();
  await using store = await openStore(disk.dir, log);
  await store.append([], { failedStarts: 2, applying: 'op' });
  const start = async () => {
    const { guard } = await watchForPoison(store, log);
    await guard([storedOp(0)], () => disk.note('apply'));
    await noteStarted(store);
  };
  expect(await disk.steps(start)).toEqual([
    'sync store: shunned ends applying',
    'sync store: failedStarts',
    'sync store: suspects applying',
    'apply',
    'sync store: suspects applying',
    'sync store: failedStarts',
  ]);
});

test('a starting peer syncs its fence before it votes, also after a failed sync', async () => {
  const disk = new WatchedDisk();
  await using store = await openStore(disk.dir, log);
  const mesh = new MemoryNetwork().add('voter');
  const voteOn = await renewLeases(mesh, store, []);
  const ask = {
    t: 'lease-ask',
    slot: 'app/web.1',
    dyno: 'one',
    token: 7,
    round: 1,
    electorate: electorateId([mesh.self]),
    isRenewal: true,
  } as LeaseAsk;
  disk.failing = 'store';
  await expect(disk.steps(() => voteOn(ask))).rejects.toThrow('EIO');
  disk.failing = null;
  expect(await disk.steps(() => voteOn(ask))).toEqual(['sync store: fences']);
});
