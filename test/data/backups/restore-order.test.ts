import { expect, test } from 'vitest';
import { allVolumes } from '../../../src/data/backups/obstacles.ts';
import { lateVolumes } from '../../../src/data/backups/restore-order.ts';
import { planVolumes } from '../../../src/data/volumes/plan-volumes.ts';
import { volumesOf } from '../../../src/dynos/placement/slot-volumes.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { appId, clusterWithApp, type TestPeer } from '../../ledger/builders.ts';

const [INDEX, LIBRARY] = [appId(2), appId(3)] as string[] as [VolumeId, VolumeId];
const [app, copy] = [appId(1), 'b'.repeat(16)];

function restoredApp(): TestPeer {
  const [peer] = clusterWithApp(1) as [TestPeer];
  for (const [name, volume] of Object.entries({ index: INDEX, library: LIBRARY })) {
    const from = { peer: peer.id, copy: 'a'.repeat(16) };
    peer.run({ type: 'volume.create', app, volume, name, place: from });
    const awaited = { bytes: 1, backups: [] };
    peer.run({ type: 'volume.recover', app, volume, from, to: { peer: peer.id, copy }, awaited });
  }
  return peer;
}

test("a small volume is late if its app's other volume is large", () => {
  const { view } = restoredApp();
  const late = (bytes: number) =>
    lateVolumes(view, allVolumes(view), ({ volume }) => (volume.id === LIBRARY ? bytes : 1));
  expect(late(1_000)).toEqual(new Set());
  expect(late(1e12)).toEqual(new Set([INDEX, LIBRARY]));
});

test('awaited volumes go live only together, and are never given back or created empty', () => {
  const { view, id } = restoredApp();
  const steps = (...arrived: readonly VolumeId[]) =>
    planVolumes(
      view,
      id,
      arrived.map((volume) => ({ volume, copy, state: 'arrived' })),
      new Set(),
    );
  expect([steps(), steps(INDEX)]).toEqual([[], []]);
  expect(steps(INDEX, LIBRARY)).toMatchObject([
    { tag: 'take', isNew: false },
    { tag: 'take', isNew: false },
  ]);
});

test('process types without a mount also wait for the last volume of their app', () => {
  const peer = restoredApp();
  const reasons = () => volumesOf(peer.view, peer.app(), 'run').map(({ stopped }) => stopped);
  peer.run({ type: 'volume.ready', app, volume: INDEX, by: peer.id, copy });
  expect(reasons()).toEqual([expect.stringContaining('still being restored')]);
  peer.run({ type: 'volume.ready', app, volume: LIBRARY, by: peer.id, copy });
  expect(reasons()).toEqual([]);
});
