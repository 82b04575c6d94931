import { encode } from '@ipld/dag-cbor';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { answeringProbes } from '../../agent/boot/answer-probes.ts';
import { openDataDir } from '../../agent/boot/data-dir.ts';
import { ensureToken } from '../../agent/boot/found.ts';
import { adoptCluster, rejoinWith, takeNewIdentity } from '../../agent/boot/joining/join.ts';
import { refillStore } from '../../agent/boot/joining/refill-store.ts';
import { useStagedLedger } from '../../agent/boot/joining/staged-ledger.ts';
import { openStoreAndMesh } from '../../agent/boot/store-and-mesh.ts';
import { DataKeys } from '../../agent/hosts/keys/data-keys.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import { emptyLedger } from '../../src/ledger/ledger.ts';
import { formatInvite } from '../../src/peer/invite-token.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';

const log = pino({ level: 'silent' });
const { signal } = new AbortController();
const seed = new Uint8Array(32).fill(1);
const grant = {
  cluster: 'cluster',
  members: [],
  ops: [],
  keys: { ['0'.repeat(16)]: Buffer.alloc(32).toString('base64') },
};
const SAVED_GRANT = Buffer.from(encode({ grant, ports: {}, seed, isReturning: true })).toString('base64');
const { view } = emptyLedger().fold;

test('a grant is durable before the restart', async () => {
  const disk = new WatchedDisk();
  const dir = await openDataDir(disk.dir);
  await using store = await openStore(dir.store, log);
  expect(await disk.steps(() => adoptCluster(grant, 'staged', { store, dir, startOver() {} }))).toEqual([
    'replace join-grant',
  ]);
});

test('a copied host durably changes its key and gives up its volumes', async () => {
  const disk = new WatchedDisk({ 'join-grant': SAVED_GRANT, 'volumes/': '' });
  const dir = await openDataDir(disk.dir);
  expect(await disk.steps(() => takeNewIdentity(dir))).toEqual([
    'replace key',
    'replace key-origin',
    'rename volumes volumes.copied-*',
    'sync .',
  ]);
});

test('a restored ledger is synced before it replaces the store', async () => {
  const disk = new WatchedDisk({ 'restore/one/store/file': '' });
  const dir = await openDataDir(disk.dir);
  expect(await disk.steps(() => useStagedLedger(dir, 'one'))).toEqual([
    'sync restore/one/store/file',
    'sync restore/one/store',
    'rename restore/one/store store',
    'sync .',
  ]);
});

test('a start stores all of a grant before it durably removes the file', async () => {
  const disk = new WatchedDisk({ 'join-grant': SAVED_GRANT });
  await using parts = new AsyncDisposableStack();
  const options = {
    config: { host: '127.0.0.1', mesh: 0, join: null },
    own: { setFloating() {}, mesh: () => null },
    dir: await openDataDir(disk.dir),
    seed,
    keys: new DataKeys(disk.dir),
    stopping: signal,
    log,
  } as unknown as Parameters<typeof openStoreAndMesh>[1];
  const steps = await disk.steps(() => openStoreAndMesh(parts, options));
  expect(steps.filter((step) => !step.includes('spare'))).toEqual([
    'sync store: snapshot',
    'replace keys.json',
    'sync .',
    'sync store: cluster addresses joining',
    'sync store: ports epoch incarnation copyOf nextKey draining snapshotIncarnation',
    'rm join-grant',
    'sync .',
    'write arriving',
    'sync store: failedStarts',
    'sync store: snapshot',
    'sync .',
    'sync store: incarnation epoch snapshotIncarnation',
    'sync store: cluster',
  ]);
});

test('a store that has lost ops does not go on without a durable new epoch', async () => {
  const disk = new WatchedDisk({ 'store/INCOMPLETE': 'why' });
  const dir = await openDataDir(disk.dir);
  await using store = await openStore(dir.store, log);
  const refill = () =>
    refillStore({ store, dir, seed, mdnsOf: () => null, stopping: signal, log }, async () => view);
  expect(await disk.steps(() => expect(refill()).rejects.toThrow('No other host'))).toEqual([
    'sync store: epoch snapshot copied',
  ]);
  disk.failing = 'store';
  await expect(disk.steps(refill)).rejects.toThrow('EIO');
});

test('a slow start answers no probe without a durable new incarnation', async () => {
  const disk = new WatchedDisk();
  const dir = await openDataDir(disk.dir);
  await using store = await openStore(dir.store, log);
  await store.putRecord('addresses', { other: ['/memory/other'] });
  using warn = vi.spyOn(log, 'warn');
  onTestFinished(() => void vi.useRealTimers());
  const start = () => {
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    return answeringProbes(
      { store, dir, seed, log },
      async () => void vi.runOnlyPendingTimers().useRealTimers(),
    );
  };
  disk.failing = 'store';
  await disk.steps(start);
  expect(String((warn.mock.lastCall as unknown as [{ err?: Error }])[0].err)).toContain('EIO');
});

test("the host's token is durable before the ledger names it", async () => {
  const disk = new WatchedDisk();
  const localPeer = { view: () => view, command: async () => disk.note('register') } as unknown as Parameters<
    typeof ensureToken
  >[0];
  expect(await disk.steps(() => ensureToken(localPeer, disk.at('token'), 'host'))).toEqual([
    'replace token',
    'register',
  ]);
});

test('a grant is durable before `kith join` answers', async () => {
  const disk = new WatchedDisk();
  const dir = await openDataDir(disk.dir);
  await using store = await openStore(dir.store, log);
  const token = formatInvite({ cluster: 'cluster', invite: 'one', secret: 's', addrs: [], expiresAt: 0 });
  const localPeer = { view: () => view, twins: () => ({ copyOf: null }), peers: () => [] };
  const parts = { localPeer, mesh: { join: () => grant }, store, dir, startOver() {} } as never;
  expect(await disk.steps(() => rejoinWith(token, parts))).toEqual(['replace join-grant']);
});
