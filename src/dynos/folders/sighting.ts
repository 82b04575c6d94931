import type { FolderPlace } from '../../ledger/folders/folder-types.ts';
import { isWithin } from '../../lib/limits/mount-paths.ts';
import { mayBeFolder } from './folder-paths.ts';
import type { FolderState } from '../../lib/reports/folder-state-text.ts';
import { joined, mountOf, parseMounts, unescapePath, withoutSelfBinds, type Mount } from './mount-table.ts';

/** These keep their inode numbers, and the mount table shows which of their folders is mounted. */
const LOCAL = new Set(['ext2', 'ext3', 'ext4', 'xfs', 'btrfs', 'f2fs', 'tmpfs']);
const SHARED = new Set(['nfs', 'cifs', 'smb3', 'ceph', 'fuse.glusterfs']);

/** A folder that is there. */
export type Found = {
  readonly state: 'ready';
  readonly place: FolderPlace;
  readonly device: string;
  /** The path within its file system, if the mount table would show it. */
  readonly root: string | null;
  /** Changes when a container that has mounted the folder no longer sees the same files as the host. */
  readonly mark: string;
  /** The server and path of a network share. */
  readonly share: string | null;
  readonly isEmpty: boolean;
};

/** A folder that lacks only mounts inside it, which /etc/fstab lists. No dyno may use it, but backups use the rest. */
export type Rest = { readonly found: Found; readonly unmounted: readonly string[] };

export type Sighting = Found | { readonly state: Exclude<FolderState, 'ready'>; readonly rest?: Rest };

type Question = {
  readonly path: string;
  readonly dataDir: string;
  readonly expected?: FolderPlace | undefined;
};

/** Judges the lines that `agent/dynos/folders/look-script.ts` printed about a path. */
export function judgeSighting(lines: readonly string[], { path, dataDir, expected }: Question): Sighting {
  const all = (key: string): string[] =>
    lines.filter((line) => line.startsWith(`${key} `)).map((line) => line.slice(key.length + 1));
  const [realPath = path] = all('real');
  const [inode] = all('inode');
  const mounts = parseMounts(all('mount').join('\n'));
  const mount = mountOf(mounts, realPath);
  if (mount === undefined) return { state: 'silent' };
  // What systemd mounts for ProtectHome=yes and InaccessiblePaths=.
  if (mount.root.includes('/systemd/inaccessible/')) return { state: 'hidden' };
  const points = neededPoints(all('fstab'), realPath);
  const needed = points.map((wanted) =>
    mounts.findLast(({ point, fileSystem }) => point === wanted && fileSystem !== 'autofs'),
  );
  const absent = points.filter((_, at) => needed[at] === undefined);
  const disk = mountOf(withoutSelfBinds(mounts), realPath) ?? mount;
  const isOnDisk = isOn(disk, expected) || isOn(mount, expected);
  if (mount.fileSystem === 'autofs' || absent.some((point) => isWithin(point, realPath)) || !isOnDisk)
    return { state: 'unmounted' };
  if (inode === undefined) return { state: failureOf(all('error').join()) };
  if (expected !== undefined && realPath !== expected.realPath) return { state: 'redirected' };
  if (!mayBeFolder(realPath, 'read') || isWithin(realPath, dataDir) || isWithin(dataDir, realPath))
    return { state: 'reserved' };
  const { device, point, fileSystem, source } = mount;
  const root = joined(mount.root, realPath.slice(point.length));
  const inner = needed.flatMap((each) => (each && each.point.length > realPath.length ? each.device : []));
  const found: Found = {
    state: 'ready',
    place: { path, realPath, mountPoint: disk.point, fileSystem },
    device,
    root: LOCAL.has(fileSystem) ? root : null,
    mark: [realPath, device, ...(LOCAL.has(fileSystem) ? [inode] : []), ...inner].join(' '),
    share: SHARED.has(fileSystem) ? joined(source, root) : null,
    isEmpty: lines.includes('empty'),
  };
  const unmounted = absent.map((each) => each.slice(realPath.length + 1));
  return absent.length === 0 ? found : { state: 'unmounted', rest: { found, unmounted } };
}

/** Whether a container's mount table shows something else than the folder at `path`. */
export function isOtherMount(mounts: readonly Mount[], path: string, { device, root }: Found): boolean {
  const mount = mounts.findLast(({ point }) => point === path);
  return mount !== undefined && (mount.device !== device || (root !== null && mount.root !== root));
}

/**
 * The mounts of /etc/fstab that hold the folder, and those inside it that are made at boot. An unused mount point looks
 * like any empty folder otherwise.
 */
function neededPoints(fstab: readonly string[], path: string): readonly string[] {
  return fstab.flatMap((line) => {
    const [, written = '', type, options = ''] = line.trim().split(/\s+/).map(unescapePath);
    const point = written.replace(/\/+$/, '');
    if (!point.startsWith('/') || type === 'swap') return [];
    return isWithin(point, path) || (isWithin(path, point) && !/noauto|automount/.test(options)) ? point : [];
  });
}

/** A deeper mount counts too: the folder may have been added while its disk was away. */
function isOn({ point, fileSystem }: Mount, expected: FolderPlace | undefined): boolean {
  if (expected === undefined || expected.mountPoint === '/') return true;
  return point === expected.mountPoint
    ? fileSystem === expected.fileSystem
    : isWithin(expected.mountPoint, point);
}

function failureOf(error: string): 'missing' | 'file' | 'unreadable' {
  if (error.includes('No such file')) return 'missing';
  return error.includes('Not a directory') ? 'file' : 'unreadable';
}
