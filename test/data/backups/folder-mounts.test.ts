import { expect, test } from 'vitest';
import { bareMountPoints, expectedMounts, judgeMounts } from '../../../src/data/backups/folder-mounts.ts';
import { advisedError, lostMountsFault } from '../../../src/ledger/folders/mount-advice.ts';
import { newTally, noteSkip, warningsOf } from '../../../src/api/files/restore-tally.ts';
import { mountsInside } from '../../../src/dynos/folders/mounts-inside.ts';
import {
  expectedBytes,
  folderRestoreNotes,
  lastRunsWithFolders,
} from '../../../src/data/backups/folder-rules.ts';
import { foundClusterBackup } from '../../../src/data/backups/found-cluster.ts';
import { parseMounts } from '../../../src/dynos/folders/mount-table.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { View } from '../../../src/ledger/view.ts';

const ash = 'ash' as PeerId;
const [photos, films] = [
  { path: 'photos', bornAt: 1 },
  { path: 'films', bornAt: 2 },
];
const ID = 'ab'.repeat(32);

/** @param snapshots newest first */
function viewOf(snapshots: readonly object[], place: object = {}, hosts = ['ash']): View {
  const runs = snapshots.map((snapshot, at) => ({
    id: `run${at}`,
    schedule: 'nightly',
    at: 100 - at,
    file: { snapshots: { folders: [{ name: 'lib', peer: 'ash', choice: 'on', bytes: 100, ...snapshot }] } },
  }));
  return {
    backups: { runs, schedules: new Map([['nightly', { id: 'nightly' }]]) },
    members: new Map(hosts.map((host) => [host, { state: 'member' }])),
    folders: new Map([['lib', new Map(hosts.map((host) => [host, { path: '/srv/lib', ...place }]))]]),
    backedUpFolders: new Map([['lib', 'on']]),
  } as never;
}
const expected = (view: View) => expectedMounts(view, 'lib', ash).map(({ path }) => path);
const kept = (view: View) =>
  [...new Set(lastRunsWithFolders(view, view.backups.runs).map(({ id }) => id))].sort();

test('finds datasets, bind mounts and automounts, but nothing that comes and goes by design', () => {
  const table = [
    '8:2 / / rw - ext4 /dev/sda2',
    '0:50 / /srv/lib rw - zfs tank',
    String.raw`0:51 / /srv/lib/my\040photos rw - zfs tank/photos`,
    String.raw`0:52 / /srv/lib/my\040photos/.zfs/snapshot/monday ro - zfs tank/photos@monday`,
    '8:2 /opt/scans /srv/lib/scans rw - ext4 /dev/sda2',
    '0:50 /sandboxed /srv/lib/sandboxed rw - zfs tank',
    '0:53 / /srv/lib/idle rw - autofs systemd-1',
    '0:54 / /srv/lib/nas rw - autofs systemd-1',
    '0:55 / /srv/lib/nas rw - nfs4 nas:/films',
    '0:56 / /srv/lib/box/merged rw - overlay overlay',
    '0:57 / /srv/lib/box/merged/tmp rw - tmpfs tmpfs',
    `0:58 / /srv/lib/docker/containers/${ID}/mounts/shm rw - tmpfs shm`,
    `0:59 / /srv/lib/docker/zfs/graph/${ID} rw - zfs tank/${ID}`,
    '7:0 / /srv/lib/dvd ro - iso9660 /dev/loop0',
    '8:17 / /srv/library rw - ext4 /dev/sdb1',
  ].map((line) => `1 1 ${line} rw`);
  expect(Object.fromEntries(mountsInside(parseMounts(table.join('\n')), '/srv/lib'))).toEqual({
    'my photos': 'zfs',
    scans: 'ext4',
    idle: 'autofs',
    nas: 'nfs',
  });
});

test.each([
  ['its disk', 'disk', 1, true, 'whole'],
  ['its disk, emptied', 'disk', 1, false, 'whole'],
  ['a new disk with files', 'disk', 9, true, 'whole'],
  ['a tmpfs after a reboot', 'memory', 0, false, 'whole'],
  ['a blank disk', 'disk', 9, false, 'lost'],
  ['nothing', null, 9, false, 'bare'],
  ['files that an app wrote there', null, 9, true, 'bare'],
] as const)('judges a mount point that has %s', (_, kind, bornAt, hasFiles, verdict) => {
  const seen = [{ path: 'photos', kind, bornAt, hasFiles }];
  expect(judgeMounts([photos], seen).lost).toEqual(verdict === 'whole' ? [] : [photos]);
  expect(bareMountPoints([photos], seen)).toEqual(verdict === 'bare' ? ['photos'] : []);
});

test('a lost mount stays expected, also after a backup by an older agent', () => {
  expect(expected(viewOf([{}, { mounts: [films], lostMounts: [photos] }]))).toEqual(['films', 'photos']);
});

test('a forgotten mount may come and go, but another disk in its place may not', () => {
  const place = { forgottenMounts: [photos] };
  expect(expected(viewOf([{ mounts: [photos, films] }], place))).toEqual(['films']);
  expect(expectedBytes(viewOf([{ mounts: [photos] }], place), 'lib')).toBe(0);
  expect(expected(viewOf([{ mounts: [{ ...photos, bornAt: 9 }] }], place))).toEqual(['photos']);
});

test("only another current host's mount may be a plain folder", () => {
  const plain = [{ path: 'photos', kind: null, bornAt: 0, hasFiles: true }];
  const lost = (hosts: string[]) =>
    judgeMounts(expectedMounts(viewOf([{ peer: 'nas', mounts: [photos] }], {}, hosts), 'lib', ash), plain)
      .lost;
  expect(lost(['ash', 'nas'])).toEqual([]);
  expect(lost(['ash'])).toEqual([photos]);
});

test('retention keeps the last whole backup, and the last one of each lost mount', () => {
  const [both, one] = [
    { mounts: [], lostMounts: [photos, films], unread: 2 },
    { mounts: [films], lostMounts: [photos], unread: 1 },
  ];
  const whole = { mounts: [photos, films] };
  expect(kept(viewOf([both, both, one, one, whole, whole]))).toEqual(['run0', 'run2', 'run4']);
});

test('retention keeps the largest backup that lists no mounts, while the folder is much smaller', () => {
  const earlier = [{ bytes: 20 }, { bytes: 100 }, { bytes: 99 }];
  expect(kept(viewOf([{ mounts: [], bytes: 20 }, ...earlier]))).toEqual(['run0', 'run2']);
  expect(kept(viewOf([{ mounts: [], bytes: 95 }, ...earlier]))).toEqual(['run0']);
});

test('a restored cluster names the mounts of a folder, and the backup that has a lost one', () => {
  const [note] = folderRestoreNotes(
    viewOf([{ mounts: [films], lostMounts: [photos] }, { mounts: [photos, films] }]),
  );
  expect(note).toContain('with the mounts "films", "photos" inside it');
  expect(note).toMatch(/restore \S+ --folder lib` and `kith backups:restore \S+ --folder lib --path photos`/);
});

test('a backup that lacks a mount is still partial for a restored cluster', () => {
  const view = { apps: new Map(), backups: { runs: [], schedules: new Map() } } as never;
  const snapshots = { repository: 'r', list: [], folders: [{ name: 'lib', bytes: 1, lostMounts: [photos] }] };
  const contents = { inline: new Map(), hasBlob: () => true };
  expect(foundClusterBackup(view, 0, { bytes: 1, snapshots } as never, contents).error).toContain(
    'the mount "photos"',
  );
});

test('a restored cluster gives the command that adds a folder without backups again', () => {
  const members = new Map([['ash', { state: 'removed' }]]);
  const view = { ...viewOf([], { path: '/srv/my lib' }), members, backedUpFolders: new Map() } as never;
  expect(folderRestoreNotes(view)).toEqual([expect.stringContaining("`kith folders:add lib '/srv/my lib'`")]);
});

test('a partial backup has commands for each lost mount, and does not name a forgotten one', () => {
  const errorAfter = (forgottenMounts: object[], other: string[] = []) => {
    const snapshots = [{ mounts: [], lostMounts: [photos, films] }, { mounts: [photos, films] }];
    const view = viewOf(snapshots, { forgottenMounts });
    const error = [lostMountsFault('lib', ['photos', 'films']), ...other].join('. ');
    return advisedError(view, { ...view.backups.runs[0]!, error });
  };
  expect(errorAfter([])).toMatch(
    /--path photos.*--forget-mount photos.*--path films.*--forget-mount films`$/,
  );
  expect(errorAfter([photos])).toContain('--forget-mount films');
  expect(errorAfter([photos])).not.toContain('photos');
  expect(errorAfter([photos, films])).toBeNull();
  expect(errorAfter([photos, films], ['A host is off'])).toBe('A host is off');
});

test("a restore's advice for bare mount points follows their cause", () => {
  const tally = newTally();
  for (const path of ['photos', 'films']) noteSkip(tally, path, 'unmounted');
  noteSkip(tally, 'code/.git', 'repository');
  const [first] = warningsOf(tally, (mount) => [`Mount ${mount}`]);
  expect(first).toMatch(/is not now\. Mount photos\. Mount films$/);
});
