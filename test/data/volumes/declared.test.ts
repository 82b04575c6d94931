import { expect, test } from 'vitest';
import { duePaths } from '../../../src/dynos/containers/plan-declared.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { declaredVolumeId } from '../../../src/ledger/volumes/declared-volume.ts';
import { appId, clusterWithApp, deploy, sync, WEB, type TestPeer } from '../../ledger/builders.ts';

const app = appId(1);
const OWN = '00000000-0000-4000-8000-000000000001' as VolumeId;

function stage(): readonly [TestPeer, TestPeer] {
  const [a, b] = clusterWithApp(2) as [TestPeer, TestPeer];
  a.run(deploy('one'));
  sync(a, b);
  return [a, b];
}

function mount(peer: TestPeer, volume: VolumeId, path: string, copy = '00000000000000c1'): void {
  peer.run({ type: 'volume.create', app, volume, name: 'data', place: { peer: peer.id, copy } });
  peer.run({ type: 'volume.ready', app, volume, by: peer.id, copy });
  peer.run({ type: 'volume.mount', app, volume, mount: { process: WEB, path } });
}

const scale = (peer: TestPeer, quantity: number) =>
  peer.run({ type: 'formation.scale', app, updates: [{ type: WEB, quantity }] });

test('a declared path is due unless it is mounted, disposable or reserved', () => {
  const [a] = stage();
  mount(a, OWN, '/data');
  const declared = ['/', '/etc', '/data', '/data/inner', '/logs/web', '/config'];
  expect(duePaths(a.app(), WEB, declared, '/x, /logs/')).toEqual(['/data/inner', '/config']);
});

test("a path gets no volume once the owner's own is unmounted or destroyed", () => {
  const [a] = stage();
  mount(a, OWN, '/data');
  a.run({ type: 'volume.mount', app, volume: OWN, mount: null });
  expect(duePaths(a.app(), WEB, ['/data'])).toEqual([]);
  a.run({ type: 'volume.destroy', app, volume: OWN });
  expect(duePaths(a.app(), WEB, ['/data', '/new'])).toEqual(['/new']);
});

test('several dynos get no volume, also while they are stopped', () => {
  const [a] = stage();
  const counts = [2, 0, 1].map((quantity) => {
    scale(a, quantity);
    return duePaths(a.app(), WEB, ['/data']).length;
  });
  expect(counts).toEqual([0, 0, 1]);
});

test('two hosts that are apart make the same volume', () => {
  const [a, b] = stage();
  const volume = declaredVolumeId(app, WEB, '/data');
  mount(a, volume, '/data');
  mount(b, volume, '/data', '00000000000000c2');
  sync(a, b);
  expect([...a.app().volumes.values()]).toMatchObject([{ ready: true, mount: { path: '/data' } }]);
  expect(b.app().volumes).toEqual(a.app().volumes);
});

test('refuses a second database server on a volume that Kith has made', () => {
  const [a] = stage();
  mount(a, declaredVolumeId(app, WEB, '/data/db'), '/data/db');
  expect(() => scale(a, 2)).toThrow('would all write to the database');
});

test('a volume that Kith has made takes the name of the one that it replaces, and keeps its files', () => {
  const [a, b] = stage();
  const volume = declaredVolumeId(app, WEB, '/data');
  mount(a, volume, '/data');
  const { place, mount: mounted } = a.app().volumes.get(volume) ?? {};
  a.run({
    type: 'volume.create',
    app,
    volume: OWN,
    name: 'own',
    place: { peer: b.id, copy: '00000000000000c2' },
  });
  const rename = { type: 'volume.rename', app, volume, name: 'own' } as const;
  expect(() => a.run(rename)).toThrow('already has a volume with this name');
  a.run({ ...rename, replaces: OWN });
  a.run({ ...rename, replaces: OWN });
  sync(a, b);
  expect([...b.app().volumes.values()]).toMatchObject([
    { id: volume, name: 'own', place, mount: mounted, ready: true },
  ]);
});
