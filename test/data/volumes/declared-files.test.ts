import { expect, test } from 'vitest';
import { withoutDeclared } from '../../../agent/api/resources/declared-fates.ts';
import type { DynoFate } from '../../../src/api/data/ended-data.ts';
import { mustStrandNoFiles } from '../../../src/outcomes/declared-files.ts';
import type { DynoId } from '../../../src/ids.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { FORMAT, FORMAT_WITH_SAFE_DEFAULTS } from '../../../src/ledger/format.ts';
import { declaredVolumeId } from '../../../src/ledger/volumes/declared-volume.ts';
import { unkeptProblems } from '../../../src/monitoring/problems/checks/unkept-data.ts';
import { peerFacts } from '../../dynos/placement/builders.ts';
import { appId, clusterWithApp, setConfig, slugOf, WEB, type TestPeer } from '../../ledger/builders.ts';

const app = appId(1);
const DATA = { folder: '/data', databases: [], isWhole: true };

/** The only dyno runs on ash, and its image's VOLUME has no volume. */
function stage({ format = FORMAT, verdict = 'alive', dyno = {} } = {}) {
  const [ash, birch] = clusterWithApp(2) as [TestPeer, TestPeer];
  const origin = { image: 'notes:1', digest: 'sha256:1', commands: {}, volumes: ['/data'] };
  ash.run({
    type: 'release.deploy',
    app,
    slug: { ...slugOf('one'), format: 'image', origin },
    description: '',
  });
  const fact = {
    dyno: 'old',
    app,
    type: WEB,
    index: 1,
    phase: 'up',
    release: ash.app().current,
    unkept: [DATA],
    ...dyno,
  };
  const peers = [
    { peer: ash.id, verdict, facts: peerFacts('ash', { format: FORMAT, dynos: [fact as never] }) },
    { peer: birch.id, verdict: 'alive', facts: peerFacts('birch', { format }) },
  ] as PeerStatus[];
  return {
    ash,
    birch,
    tieTo: ({ id }: TestPeer) =>
      mustStrandNoFiles(ash.view, peers, { app: ash.app(), type: WEB }, id, 'Cannot pin'),
    doctor: () => JSON.stringify(unkeptProblems(ash.view, peers)),
    forecast: (...fates: DynoFate[]) => withoutDeclared(ash.view, peers, ash.app(), fates),
  };
}

function makeVolume(peer: TestPeer): void {
  const [volume, copy] = [declaredVolumeId(app, WEB, '/data'), '00000000000000c1'];
  peer.run({ type: 'volume.create', app, volume, name: 'at-data', place: { peer: peer.id, copy } });
  peer.run({ type: 'volume.ready', app, volume, by: peer.id, copy });
  peer.run({ type: 'volume.mount', app, volume, mount: { process: WEB, path: '/data' } });
}

const fateOf = (...folders: string[]): DynoFate => ({
  dyno: 'old' as DynoId,
  type: WEB,
  index: 1,
  state: 'running',
  kept: folders.map((folder) => ({ ...DATA, folder, part: 'pending' })),
  lost: [],
});

test("forecasts no copy in the trash for the files that an image's volume takes", () => {
  const { ash, forecast } = stage();
  expect(forecast(fateOf('/data'))).toEqual([]);
  makeVolume(ash);
  expect(forecast(fateOf('/data'))).toEqual([]);
  expect(forecast(fateOf('/data', '/other'))).toEqual([fateOf('/other')]);
  const ended = { ...fateOf('/data'), state: 'ended' } as const;
  expect(forecast(ended)).toEqual([ended]);
});

test('refuses to tie a type to another host than its files, also before the first look into its dyno', () => {
  const { ash, birch, tieTo } = stage({ dyno: { unkept: [] } });
  expect(() => tieTo(birch)).toThrow(`web has files in its image's VOLUME "/data" on "ash"`);
  expect(() => tieTo(ash)).not.toThrow();
  makeVolume(ash);
  expect(() => tieTo(birch)).not.toThrow();
});

test('waits for a dead host with the files, until the owner gives them up', () => {
  const { ash, birch, tieTo } = stage({ verdict: 'dead' });
  expect(() => tieTo(birch)).toThrow(
    expect.objectContaining({ hint: expect.stringContaining('KITH_DISPOSABLE') }),
  );
  ash.run(setConfig({ KITH_DISPOSABLE: '/data' }));
  expect(() => tieTo(birch)).not.toThrow();
});

test('the doctor calls files lost only if the next restart leaves them behind', () => {
  expect(stage().doctor()).toContain('has no backup until its next deploy or restart moves it into one');
  const unkept = [DATA, { folder: '/srv', databases: ['a.db'], isWhole: false }];
  expect(stage({ dyno: { unkept } }).doctor()).toMatch(/is lost.*a\.db.*Only the files of .*\/data/);
  expect(stage({ format: FORMAT_WITH_SAFE_DEFAULTS - 1 }).doctor()).toContain('is lost at its next');
  const { ash, birch, doctor } = stage();
  ash.run({ type: 'formation.pin', app, process: WEB, pin: { peer: birch.id, devices: [] } });
  expect(doctor()).toContain('is lost at its next');
});
