import { expect, test } from 'vitest';
import { mustAllHave, onlyHosts, type HostCheck } from '../../../src/api/data/folder-hosts.ts';
import { parseMounts } from '../../../src/dynos/folders/mount-table.ts';
import { isOtherMount, judgeSighting, type Found } from '../../../src/dynos/folders/sighting.ts';
import type { FolderPlace } from '../../../src/ledger/folders/folder-types.ts';

const path = '/mnt/my nas/films';
const ROOT = 'mount 20 1 8:2 / / rw shared:1 - ext4 /dev/sda2 rw';
const AUTOFS = String.raw`mount 30 20 0:40 / /mnt/my\040nas rw shared:7 - autofs systemd-1 rw,direct`;
const NFS = String.raw`mount 31 30 0:41 / /mnt/my\040nas rw shared:8 - nfs4 nas:/media rw,hard`;

const see = (lines: readonly string[], expected?: FolderPlace) =>
  judgeSighting([ROOT, ...lines, 'inode 5', `real ${path}`], { path, dataDir: '/srv/kith', expected });
const [mounted, bare] = [see([AUTOFS, NFS]) as Found, see(['empty']) as Found];

test('finds the share on top of autofs', () => {
  expect(mounted).toMatchObject({
    share: 'nas:/media/films',
    place: { mountPoint: '/mnt/my nas', fileSystem: 'nfs' },
  });
});

test.each([
  ['its mount is gone', [], mounted.place],
  ['another file system is mounted there', [NFS.replace('nfs4', 'ext4')], mounted.place],
  ['autofs cannot mount it', [AUTOFS], undefined],
  ['fstab lists a mount around it', [String.raw`fstab nas:/media /mnt/my\040nas/ nfs noauto`], undefined],
  [
    'fstab lists a mount inside it',
    [String.raw`fstab LABEL=a /mnt/my\040nas/films/4k ext4 nofail`],
    undefined,
  ],
])('a folder is unmounted if %s', (_, lines, expected) => {
  expect(see(lines, expected).state).toBe('unmounted');
});

test.each(['/', '/etc', '/run/user', '/srv', '/srv/kith/keys'])('refuses a link to %s', (real) => {
  expect(see([`real ${real}`]).state).toBe('reserved');
});

test("tells a folder that the service's sandbox hides from a missing one", () => {
  const hiding = 'mount 40 20 0:25 /systemd/inaccessible/dir /mnt ro - tmpfs tmpfs rw';
  expect(see([hiding]).state).toBe('hidden');
});

test('backups may use the rest of a folder only if the missing mount lies inside it', () => {
  const inner = String.raw`fstab LABEL=a /mnt/my\040nas/films/4k ext4 nofail`;
  expect(see([NFS, inner])).toMatchObject({ state: 'unmounted', rest: { unmounted: ['4k'] } });
  expect(see([inner], mounted.place)).toEqual({ state: 'unmounted' });
});

test("the sandbox's mount of /mnt onto itself is not a disk", () => {
  expect(see(['mount 40 20 8:2 /mnt /mnt rw - ext4 /dev/sda2 rw'])).toMatchObject({
    place: { mountPoint: '/' },
  });
});

test('recognizes a container that got the bare mount point, or the target of a link', () => {
  const table = (root: string) => parseMounts(`90 80 8:2 ${root} /media rw - ext4 /dev/sda2 rw`);
  const point = table(String.raw`/mnt/my\040nas/films`);
  expect(isOtherMount(point, '/media', mounted)).toBe(true);
  expect(isOtherMount(point, '/media', bare)).toBe(false);
  expect(isOtherMount(table('/srv/other'), '/media', bare)).toBe(true);
});

test('takes several hosts by itself only if they mount the same share, and never a bare mount point', () => {
  const on = (name: string, found: Found): HostCheck => ({
    ...found,
    peer: { id: name, name },
    empty: found.isEmpty,
  });
  expect(onlyHosts([on('a', mounted), on('b', mounted)], path)).toHaveLength(2);
  expect(() => onlyHosts([on('a', bare), on('b', bare)], path)).toThrow('their files may differ');
  expect(() => mustAllHave([on('b', bare)], path, [mounted.place])).toThrow('is not mounted on "b"');
});
