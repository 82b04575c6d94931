/*
 * restic reads a host folder in place. Four guards keep a missing disk from becoming an empty backup:
 *
 * 1. The folder must be on its known mount before, during and after the reading (reach-folder.ts).
 * 2. A folder without any bytes gets no snapshot, because Kith cannot recognize every mount point.
 * 3. A snapshot with far fewer bytes than the last one is kept, but marked, because apps write into bare mount points.
 * 4. A snapshot that lacks a mount inside the folder names it (src/data/backups/folder-mounts.ts).
 *
 * Each is a fault of the backup, and retention spares the folder's last good snapshot (src/data/backups/folder-rules.ts).
 */
import { basename, join } from 'node:path';
import { DRAFT_PREFIX } from '../../../../src/data/backups/folder-batches.ts';
import { expectedMounts, judgeMounts } from '../../../../src/data/backups/folder-mounts.ts';
import { howToRegain, lostMountsFault, mountsText } from '../../../../src/ledger/folders/mount-advice.ts';
import { isForgotten } from '../../../../src/ledger/folders/forgotten-mounts.ts';
import { hasShrunk, targetsInFolder } from '../../../../src/data/backups/folder-rules.ts';
import { parseMounts } from '../../../../src/dynos/folders/mount-table.ts';
import type { FolderSnapshot } from '../../../../src/ledger/backups/backup-types.ts';
import { fileOfSnapshot } from '../../../../src/ledger/backups/snapshots.ts';
import type { InnerMount } from '../../../../src/ledger/folders/folder-types.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { helperCalls } from '../folder-helper/helper-calls.ts';
import { mediumOf } from '../folder-medium.ts';
import type { BackupParts } from '../parts.ts';
import { makeSnapshot } from '../restic/make-snapshot.ts';
import { openFiles } from '../restic/open-files.ts';
import type { Repository } from '../restic/repository-files.ts';
import { literalPattern } from '../restic/patterns.ts';
import { removeUnrecorded } from '../restic/upkeep.ts';
import type { BackupJob } from '../running-backups.ts';
import type { FolderReading, ReadOrder } from './folder-service.ts';
import { type ReachedFolder, reachFolder, whileMounted } from './reach-folder.ts';
import { seeMounts } from './see-mounts.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

/**
 * These number their files anew at each mount, and restic would then read all of them. Its flag against that also ignores
 * ctime, so it is only for file systems that have none.
 */
const WITHOUT_INODES = /^(?:vfat|exfat|fuse\.(?:sshfs|rclone))$/;
/**
 * Landlock would deny the folder's own files. It loses track of a folder on 9p, which WSL uses for Windows' disks, and
 * eCryptfs opens the encrypted files with the reader's rights: https://github.com/landlock-lsm/linux/issues/13
 */
const WITHOUT_LANDLOCK = new Set(['9p', 'ecryptfs']);
/** Beyond this many, a file that restic has missed counts as unreadable, even if it was deleted. */
const MISSED_MAX = 100_000;
/** What Kith writes into a directory of backups. */
const OWN_NAMES = ['kith-*', '.kith-*'];
const SHOWN_LENGTH_MAX = 150;
/** The advice for more mounts would not fit into a run's error. */
const ADVISED_MAX = 3;

export async function readFolder(
  parts: BackupParts,
  repository: Repository,
  order: ReadOrder,
  job: BackupJob,
): Promise<FolderReading> {
  let reading: FolderReading | undefined;
  try {
    reading = await read(parts, repository, order, job);
    return reading;
  } finally {
    const { name } = repository;
    if (reading?.snapshot != null)
      await parts.resticWorkspace.dropNote(name, `snapshots/${reading.snapshot.id}`);
    // The next backup tries again.
    else
      await removeUnrecorded(parts, name, openFiles(parts, repository, parts.closing)).catch(() => undefined);
  }
}

async function read(
  parts: BackupParts,
  repository: Repository,
  { name, choice, parent, expectedBytes }: ReadOrder,
  job: BackupJob,
): Promise<FolderReading> {
  const folder = await reachFolder(parts, name);
  const loss = (found: string): string =>
    `The folder "${name}" ${found} on "${parts.name}". Check its disk. If you deleted the files, run \`kith folders:add ${name} --no-backup\`, and then \`kith folders:add ${name} --backup\``;
  const view = parts.localPeer.view();
  const remembered = expectedMounts(view, name, parts.localPeer.self);
  const listed = folder.unmounted.filter((path) => !remembered.some((each) => each.path === path));
  const expected = [...remembered, ...listed.map((path) => ({ path, bornAt: 0 }))];
  const before = judgeMounts(expected, await seeMounts(folder, expected));
  const emptied = expectedBytes > 0 ? [loss('is empty now')] : [];
  // Without a snapshot, the run has no list of mounts to give advice from later.
  const advice = before.lost.slice(0, ADVISED_MAX).map(({ path }) => howToRegain(view, name, path));
  const nothing = {
    snapshot: null,
    faults: before.lost.length > 0 ? [...mountFaults(folder, before.lost), ...advice] : emptied,
  };
  if (folder.isEmpty) return nothing;
  const target = await localTarget(parts, repository);
  const missed = { paths: [] as string[], more: 0 };
  const onUnread = (path: string): void => {
    // Only root may read it.
    if (basename(path) === 'lost+found') return;
    if (missed.paths.length < MISSED_MAX) missed.paths.push(path);
    else missed.more += 1;
  };
  const isConfined = !WITHOUT_LANDLOCK.has(folder.found.place.fileSystem);
  const source = { live: folder.root, flags: flagsFor(parts, folder, target), isConfined, onUnread };
  const last = parent && { peer: parent.peer, file: fileOfSnapshot(repository, parent) };
  const at = Date.now();
  const { file, unread, seen } = await whileMounted(parts, folder, async (gone) => ({
    file: await makeSnapshot(
      parts,
      repository,
      source,
      { ...job, signal: AbortSignal.any([job.signal, gone]) },
      last,
    ),
    // A missed file that is still there was unreadable, or its disk was away for a moment.
    unread: await folder.calls.stillThere(folder.root, missed.paths),
    seen: await seeMounts(folder, before.mounts),
  }));
  // The snapshot has a mount only if that was there at both ends of the reading.
  const left = judgeMounts(before.mounts, seen).lost;
  const mounts = before.mounts.filter(({ path }) => !left.some((each) => each.path === path));
  const lost = [...before.lost, ...left.filter((mount) => !isForgotten(view, name, mount))];
  const { sha256: id, bytes, restic } = file;
  const count = unread.length + missed.more;
  const example = visibleText((unread[0] || '.').slice(0, SHOWN_LENGTH_MAX));
  const gap = `Cannot read ${count === 1 ? '' : `${count} files, such as `}"${example}" in the folder "${name}" on "${parts.name}". Check the disk, and the rights of the agent's user`;
  if (bytes === 0 || restic === undefined) return count > 0 ? { snapshot: null, faults: [gap] } : nothing;
  // A lost mount explains the size, and the rest of the snapshot can be believed.
  const isShrunk = lost.length === 0 && hasShrunk(bytes, expectedBytes);
  const host = { mounts: parseMounts(textOrEmpty('/proc/self/mountinfo')), sys: '/sys' };
  const medium = target === null ? null : await mediumOf(host, target, [folder.root]);
  const flaws = count + lost.length + (restic.unsettled?.count ?? 0);
  const snapshot: FolderSnapshot = {
    id,
    volume: null,
    peer: parts.localPeer.self,
    at,
    bytes,
    restic,
    name,
    choice,
    ...(medium !== null && { medium }),
    mounts,
    ...(lost.length > 0 && { lostMounts: lost }),
    ...(flaws > 0 && { unread: flaws }),
    ...(isShrunk && { isShrunk }),
  };
  const shrinking = isShrunk
    ? [loss(`has shrunk from ${formatSize(expectedBytes)} to ${formatSize(bytes)}`)]
    : [];
  const torn = (restic.unsettled?.paths ?? [])
    .slice(0, 1)
    .map(
      (path) =>
        `The database "${visibleText(path)}" in the folder "${name}" changed each time that Kith read it, so its copy may be damaged. Switch it to WAL mode, or move it into a volume`,
    );
  const gaps = [...mountFaults(folder, lost), ...(count > 0 ? [gap] : []), ...torn];
  return { snapshot, faults: gaps.length > 0 ? gaps : shrinking };
}

function mountFaults({ name, unmounted }: ReachedFolder, lost: readonly InnerMount[]): string[] {
  const paths = lost.map(({ path }) => path);
  const listed = paths.filter((path) => unmounted.includes(path));
  return [
    ...(paths.length > 0 ? [lostMountsFault(name, paths)] : []),
    ...(listed.length > 0 ? [`To give up ${mountsText(listed)}, also edit /etc/fstab`] : []),
  ];
}

/** The target's path without links, if it is a directory on this host. */
async function localTarget({ localPeer }: BackupParts, { target }: Repository): Promise<string | null> {
  if (target.type !== 'directory' || target.peer !== localPeer.self) return null;
  return await helperCalls(target.path).realpath(target.path);
}

/** If a backup included its own repository, it would double in size each night. */
function flagsFor(
  { localPeer }: BackupParts,
  { name, root, found }: ReachedFolder,
  target: string | null,
): readonly string[] {
  const targets = targetsInFolder(localPeer.view(), name).map((path) => join(root, path));
  if (target !== null && isWithin(root, target)) targets.push(target);
  return [
    `--exclude=${DRAFT_PREFIX}*`,
    ...targets.flatMap((path) => OWN_NAMES.map((names) => `--exclude=${literalPattern(path)}/${names}`)),
    ...(WITHOUT_INODES.test(found.place.fileSystem) ? ['--ignore-inode'] : []),
  ];
}
