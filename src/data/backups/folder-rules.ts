/* The decisions about backups of host folders. agent/data/backups/host-folders/read-folder.ts explains the guards. */
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { activeBackupSchedules } from '../../ledger/backups/backup-duties.ts';
import type { BackupRun, BackupSchedule, FolderSnapshot } from '../../ledger/backups/backup-types.ts';
import { hostOfTarget, shortBackupId } from '../../ledger/backups/describe-backup.ts';
import { folderBackups, folderSchedules, takesFolders } from '../../ledger/backups/folder-backups.ts';
import type { View } from '../../ledger/view.ts';
import { isWithin } from '../../lib/limits/mount-paths.ts';
import { stateText } from '../../lib/reports/folder-state-text.ts';
import { stateOn } from '../../lib/reports/folder-state.ts';
import { expectedMounts } from './folder-mounts.ts';
import { hasMount, howToRefill, mountsText } from '../../ledger/folders/mount-advice.ts';
import { addAgainCommand } from '../../ledger/folders/add-again-command.ts';
import { isForgotten, missingMounts } from '../../ledger/folders/forgotten-mounts.ts';

/** A folder with less than this share of its bytes is more likely a bare mount point than a tidied library. */
const REMAINING_SHARE_MIN = 0.1;
/** The same for a snapshot that lists no mounts, so that only its size can tell that one is gone. */
const UNLISTED_SHARE_MIN = 0.9;

/** The host that works on a folder, or a sentence on why none can. */
export type FolderHost = { readonly peer: PeerId } | { readonly obstacle: string };

export function foldersOfSchedule(view: View, schedule: BackupSchedule): readonly string[] {
  return takesFolders(schedule) ? [...(view.backedUpFolders?.keys() ?? [])] : [];
}

/** What an admin must do before any folder gets a backup, or null. */
export function whyNoFolderBackups(view: View): string | null {
  if (folderSchedules(view).length > 0) return null;
  return 'Host folders need a backup of the cluster with restic, and none is scheduled. Run `kith backups:schedule cluster --to TARGET --engine restic`';
}

/** The state of the folder on each member that has it. */
export function folderStates(
  view: View,
  peers: readonly PeerStatus[],
  name: string,
): readonly { readonly peer: PeerId; readonly state: string }[] {
  return [...(view.folders.get(name)?.keys() ?? [])]
    .filter((peer) => view.members.get(peer)?.state === 'member')
    .map((peer) => {
      const { facts, verdict } = peers.find((each) => each.peer === peer) ?? {};
      return { peer, state: facts && verdict === 'alive' ? stateOn(facts, name) : 'unreachable' };
    });
}

/**
 * Prefers the host that read it last, because another one may have to read every file again.
 * @param schedule of the backup that will read it. Other work goes first to a host that waits for the files
 */
export function hostOfFolder(
  view: View,
  peers: readonly PeerStatus[],
  name: string,
  schedule?: BackupSchedule,
): FolderHost {
  const states = folderStates(view, peers, name);
  const unfilled = states.find(({ state }) => state === 'unfilled');
  if (schedule === undefined && unfilled !== undefined) return { peer: unfilled.peer };
  const ready = states.filter(({ state }) => state === 'ready').map(({ peer }) => peer);
  const liked = [folderBackups(view, name)[0]?.snapshot.peer, schedule && hostOfTarget(schedule.target)];
  const peer = [...liked, ...ready].find((each) => each != null && ready.includes(each));
  if (peer != null) return { peer };
  // Only the host can tell whether it lacks the whole folder, or a mount inside it.
  const partial = states.find(
    (each) =>
      each.state === 'unmounted' &&
      (schedule === undefined || view.folders.get(name)?.get(each.peer)?.isUnfilled !== true),
  );
  if (partial !== undefined) return { peer: partial.peer };
  const reasons = states.map((each) => `${stateText(each.state)} on "${view.members.get(each.peer)?.name}"`);
  return { obstacle: `The folder "${name}" ${reasons.join(', and ') || 'has no host'}` };
}

export function howToPlace(view: View, name: string): string {
  return `\`${addAgainCommand(view, name) ?? `kith folders:add ${name} PATH`}\``;
}

export function lacksFolder(view: View, peers: readonly PeerStatus[], schedule: BackupSchedule): boolean {
  return foldersOfSchedule(view, schedule).some(
    (name) => !folderStates(view, peers, name).some(({ state }) => state === 'ready'),
  );
}

/** Inode numbers and change times mean nothing on another host. */
export function parentOfFolder(
  view: View,
  name: string,
  schedule: string,
  peer: PeerId,
): FolderSnapshot | null {
  const own = folderBackups(view, name)
    .filter((each) => each.schedule.id === schedule && each.snapshot.peer === peer)
    .map(({ snapshot }) => snapshot);
  return own.find(({ isShrunk }) => isShrunk !== true) ?? own[0] ?? null;
}

/** What the folder had when it was last believed. Turning its backups off and on, or forgetting a mount, starts again from zero. */
export function expectedBytes(view: View, name: string): number {
  const choice = view.backedUpFolders?.get(name);
  const last = folderBackups(view, name).find(
    ({ snapshot }) => snapshot.choice === choice && snapshot.isShrunk !== true,
  );
  const { bytes = 0, mounts = [] } = last?.snapshot ?? {};
  return mounts.some((mount) => isForgotten(view, name, mount)) ? 0 : bytes;
}

export function hasShrunk(bytes: number, expected: number): boolean {
  return bytes < expected * REMAINING_SHARE_MIN;
}

/**
 * The runs that retention must keep: for each folder, the last that has it whole, the last that has most of it, and
 * the last that has each mount that is gone.
 * @param runs one schedule's runs, newest first
 */
export function lastRunsWithFolders(
  view: Pick<View, 'backedUpFolders'>,
  runs: readonly BackupRun[],
): readonly BackupRun[] {
  return [...(view.backedUpFolders ?? [])].flatMap(([name, choice]) => {
    const all = runs.flatMap((run) =>
      (run.file?.snapshots?.folders ?? []).flatMap((each) => (each.name === name ? { ...each, run } : [])),
    );
    const believed = all.filter(({ isShrunk }) => isShrunk !== true);
    const lost = all.find(({ mounts }) => mounts !== undefined)?.lostMounts ?? [];
    const [largestUnlisted] = all
      .filter((each) => each.mounts === undefined && each.choice === choice)
      .filter(({ bytes }) => (all[0]?.bytes ?? 0) < bytes * UNLISTED_SHARE_MIN)
      .toSorted((a, b) => b.bytes - a.bytes);
    return [
      believed[0],
      believed.find(({ unread = 0 }) => unread === 0),
      ...lost.map(({ path }) => all.find((each) => hasMount(each, path))),
      largestUnlisted,
    ].flatMap((each) => each?.run ?? []);
  });
}

/** The directories of backups inside a folder, relative to it. A host may reach the folder by any of its paths. */
export function targetsInFolder(view: View, name: string): readonly string[] {
  const targets = [
    ...activeBackupSchedules(view).map(({ target }) => target),
    ...[...view.histories.values()].flatMap(({ stores }) => stores.map(({ target }) => target)),
  ].filter((target) => target.type === 'directory');
  const roots = [...(view.folders.get(name)?.values() ?? [])].flatMap(({ path, realPath }) => [
    path,
    realPath,
  ]);
  const inside = targets.flatMap(({ path }) =>
    roots.filter((root) => isWithin(root, path)).map((root) => path.slice(root.length)),
  );
  return [...new Set(inside)];
}

/** What ends the wait of a folder that is added empty. Null if no backup has files for it. */
export function howToFill(view: View, name: string): string | null {
  const last = folderBackups(view, name).find(({ snapshot }) => snapshot.isShrunk !== true);
  if (last === undefined || view.backedUpFolders?.has(name) !== true) return null;
  const refills = missingMounts(view, last.snapshot).flatMap((path) => howToRefill(view, name, path) ?? []);
  return `run ${[`\`kith backups:restore ${shortBackupId(last.run)} --folder ${name}\``, ...refills].join(' and ')}`;
}

/** After a restore of the cluster. An empty folder may be a bare mount point, so only an admin starts to fill one. */
export function folderRestoreNotes(view: View): readonly string[] {
  return [...new Set([...(view.backedUpFolders?.keys() ?? []), ...view.folders.keys()])].map((name) => {
    const [host = null] = view.folders.get(name)?.keys() ?? [];
    const mounts = host === null ? [] : expectedMounts(view, name, host).map((each) => each.path);
    const disks = mounts.length === 0 ? 'its disk' : `its disk, with ${mountsText(mounts)} inside it`;
    const fill = howToFill(view, name);
    const add = `The host folder "${name}" was not restored, and its apps wait for it. Mount ${disks}, then run ${howToPlace(view, name)}`;
    if (view.backedUpFolders?.has(name) !== true) return `${add}. Its backups are off`;
    return fill === null
      ? `${add}. This target has no backup of it`
      : `${add}. If files are missing there, also ${fill}`;
  });
}
