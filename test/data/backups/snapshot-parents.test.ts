import { expect, test } from 'vitest';
import { isLastParent, snapshotsBy } from '../../../src/data/backups/snapshot-parents.ts';
import { unsettledNote } from '../../../src/api/data/unsettled-note.ts';
import { withUnsettled } from '../../../src/data/backups/unsettled-files.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { BackupRun, BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import type { View } from '../../../src/ledger/view.ts';

const [HOME, VOLUME] = ['h' as PeerId, 'photos' as VolumeId];

/** One backup of the cluster for each letter, which names the host that read the volume. The newest comes first. */
const nights = (readers: string, bytes = 2 ** 40) =>
  readers.split('').map((peer, age) => {
    const restic = { folder: 'tree', sentBytes: 0, treeAt: 100 - age };
    const list = [{ id: `night-${age}`, volume: VOLUME, peer, bytes, restic }];
    return { schedule: 's', peer: HOME, error: null, file: { snapshots: { repository: 'r', list } } };
  }) as unknown as BackupRun[];

test('a host compares with its own newest snapshot, even if another host has made a later one', () => {
  expect(snapshotsBy(nights('cchch'), 'r', VOLUME, HOME).map(({ sha256 }) => sha256)).toEqual([
    'night-2',
    'night-4',
  ]);
  expect(snapshotsBy(nights('h'), 'another', VOLUME, HOME)).toEqual([]);
});

test.each([
  ['cch', 2 ** 40, true],
  ['chc', 2 ** 40, false],
  ['ccc', 2 ** 40, false],
  ['cch', 1000, false],
])('after the nights %s of a volume with %d bytes, its own host must read it: %s', (readers, bytes, must) => {
  const view = { backups: { runs: nights(readers, bytes) } } as unknown as View;
  expect(isLastParent(view, { id: 's', keep: 3, repository: 'r' } as BackupSchedule, VOLUME, HOME)).toBe(
    must,
  );
});

test('the note on edited files has their names as text, and only for those who may see them', () => {
  const paths = ['a\nb', ...'cdefghijklm'.split('')];
  const unsettled = paths.reduce(withUnsettled, undefined as ReturnType<typeof withUnsettled> | undefined);
  const note = (showsPaths: boolean) =>
    unsettledNote({ apps: new Map() } as unknown as View, { restic: { unsettled } } as never, showsPaths);
  expect(note(true)).toMatch(/12 files \("a\\nb", "c", .*"k" and 2 more\), which may be half written/);
  expect(note(false)).toContain('editing 12 files, which');
});
