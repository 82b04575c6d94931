import { expect, test } from 'vitest';
import { withoutDeclared } from '../../../agent/api/resources/declared-fates.ts';
import type { DynoFate } from '../../../src/api/data/ended-data.ts';
import type { DynoId } from '../../../src/ids.ts';
import { declaredVolumeId } from '../../../src/ledger/volumes/declared-volume.ts';
import { appId, clusterWithApp, deploy, WEB, type TestPeer } from '../../ledger/builders.ts';

const fateOf = (...folders: string[]): DynoFate => ({
  dyno: 'old' as DynoId,
  type: WEB,
  index: 1,
  state: 'running',
  kept: folders.map((folder) => ({ folder, databases: [], isWhole: true, part: 'pending' })),
  lost: [],
});

test("forecasts no copy in the trash for the files that an image's volume takes", () => {
  const [peer] = clusterWithApp(1) as [TestPeer];
  const [app, copy] = [appId(1), '00000000000000c1'];
  const volume = declaredVolumeId(app, WEB, '/data');
  peer.run(deploy('one'));
  peer.run({ type: 'volume.create', app, volume, name: 'at-data', place: { peer: peer.id, copy } });
  peer.run({ type: 'volume.ready', app, volume, by: peer.id, copy });
  peer.run({ type: 'volume.mount', app, volume, mount: { process: WEB, path: '/data' } });
  expect(withoutDeclared(peer.app(), [fateOf('/data')])).toEqual([]);
  expect(withoutDeclared(peer.app(), [fateOf('/data', '/other')])).toEqual([fateOf('/other')]);
  const ended = { ...fateOf('/data'), state: 'ended' } as const;
  expect(withoutDeclared(peer.app(), [ended])).toEqual([ended]);
});
