import { expect, test } from 'vitest';
import { releaseVolumeNotice } from '../../../agent/deploys/builds/release-volumes.ts';
import { oneOffVolumes, volumesOf } from '../../../src/dynos/placement/slot-volumes.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import type { Borrower } from '../../../src/ledger/volumes/lent-volumes.ts';
import { A, AT_A, AT_B, B, REF, VOLUME, volumeStage } from './volume-stage.ts';

const BUILT = {} as SlugRef;
const PULLED = { origin: {} } as SlugRef;
const KEPT = { links: ['/app/a.db'] };

/** An app with a volume at `/app/TYPE` for each type. */
function mounting(types: Record<string, { links?: string[]; place?: typeof AT_A }>) {
  const { ledger, parts, report } = volumeStage();
  for (const [index, [process, { place = AT_A, ...rest }]] of Object.entries(types).entries()) {
    const ref = { app: REF.app, volume: `${index}${VOLUME.slice(1, -1)}0` as VolumeId };
    ledger.run({ type: 'volume.create', ...ref, name: process, place, ...rest });
    ledger.run({ type: 'volume.ready', ...ref, by: place.peer, copy: place.copy });
    ledger.run({ type: 'volume.mount', ...ref, mount: { process, path: `/app/${process}` } });
  }
  const [view, app] = [ledger.view, ledger.app()];
  const seenBy = (type: string, more: Partial<Borrower> = {}) =>
    oneOffVolumes(view, parts.localPeer.peers(), { app, type, slug: BUILT, ...more }).map(({ name }) => name);
  const notice = () => releaseVolumeNotice(view, parts.localPeer.peers(), app, BUILT);
  return { view, app, report, seenBy, notice };
}

test.each(['run', 'release', 'scheduler', 'postdeploy'])(
  "%s borrows web's volumes, or else a worker's",
  (type) => {
    expect(mounting({ clock: {}, web: {} }).seenBy(type)).toEqual(['web']);
    expect(mounting({ worker: {} }).seenBy(type)).toEqual(['worker']);
    expect(mounting({ web: {}, [type]: {} }).seenBy(type)).toEqual([type]);
  },
);

test("formation dynos, other types, pulled images and Kith's own commands borrow nothing", () => {
  const { view, app, seenBy } = mounting({ web: {} });
  expect(volumesOf(view, app, 'scheduler')).toEqual([]);
  expect(seenBy('worker')).toEqual([]);
  expect(seenBy('run', { slug: PULLED })).toEqual([]);
  expect(seenBy('run', { isTool: true })).toEqual([]);
  expect(mounting({ scheduler: {} }).seenBy('release')).toEqual([]);
});

test("a volume from a dyno's files is always lent, with web's if they are on one host", () => {
  expect(mounting({ web: KEPT }).seenBy('run', { slug: PULLED })).toEqual(['web']);
  expect(mounting({ web: {}, worker: KEPT }).seenBy('release')).toEqual(['web', 'worker']);
  expect(mounting({ web: { place: AT_B }, worker: KEPT }).seenBy('release')).toEqual(['worker']);
});

test('lending waits until all hosts have upgraded, and a push says so', () => {
  const { seenBy, report, notice } = mounting({ web: {} });
  expect(notice()).toBeNull();
  report(B, { format: 23 }, 'down');
  expect(seenBy('release')).toEqual([]);
  expect(notice()).toMatch(/^Until you upgrade .* writes to \/app\/web are lost/);
});

test("a push says that its release command waits for the volume's host", () => {
  const { report, notice } = mounting({ web: {} });
  report(A, {}, 'down');
  expect(notice()).toMatch(/five minutes, because its volume "web" is on ".+", which is not reachable/);
});
