/*
 * The mounts inside a host folder. Without its disk, a mount point looks like a folder whose files were deleted. So each
 * snapshot lists the mounts that it has read, and those that it lacks. The next one expects all of them, until an admin
 * forgets one. Paths are relative to the folder.
 */
import type { PeerId } from '../../ids.ts';
import type { FolderSnapshot } from '../../ledger/backups/backup-types.ts';
import { folderBackups } from '../../ledger/backups/folder-backups.ts';
import { type InnerMount, MOUNTS_MAX } from '../../ledger/folders/folder-types.ts';
import { distinctMounts, isForgotten } from '../../ledger/folders/forgotten-mounts.ts';
import type { View } from '../../ledger/view.ts';

export type ExpectedMount = InnerMount & {
  /** Another host of the folder saw it. This one may reach the same files through a single share. */
  readonly mayBePlain?: boolean;
};

/** What a host has at a path now. */
export type SeenPoint = InnerMount & {
  /** What is mounted there. */
  readonly kind: 'disk' | 'memory' | null;
  readonly hasFiles: boolean;
};

export type JudgedMounts = { readonly mounts: readonly InnerMount[]; readonly lost: readonly InnerMount[] };

/**
 * The mounts that a host should have in a folder.
 * @param restored a snapshot that is about to be restored, whose mounts count too
 */
export function expectedMounts(
  view: View,
  name: string,
  host: PeerId,
  restored?: FolderSnapshot,
): readonly ExpectedMount[] {
  const knowing = folderBackups(view, name).flatMap(({ snapshot }) =>
    snapshot.mounts === undefined ? [] : snapshot,
  );
  const isElsewhere = (peer: PeerId): boolean =>
    peer !== host && view.members.get(peer)?.state === 'member' && view.folders.get(name)?.has(peer) === true;
  // Turning the backups off and on accepts the losses that they have reported.
  const choice = view.backedUpFolders?.get(name);
  const all = [restored, knowing[0], knowing.find(({ peer }) => !isElsewhere(peer))].flatMap((snapshot) => {
    if (snapshot === undefined) return [];
    const { mounts = [], lostMounts = [], peer } = snapshot;
    const isAccepted = choice !== undefined && choice !== snapshot.choice;
    return [...mounts, ...(isAccepted ? [] : lostMounts)].map((each) => ({
      ...each,
      mayBePlain: isElsewhere(peer),
    }));
  });
  const wanted = all.filter((mount) => !isForgotten(view, name, mount));
  const strictLast = wanted.toSorted((a, b) => Number(b.mayBePlain) - Number(a.mayBePlain));
  return [...new Map(strictLast.map((each) => [each.path, each])).values()];
}

/** The mounts that any backup of the folder has, or lacks. */
export function rememberedMounts(view: View, name: string): readonly InnerMount[] {
  return distinctMounts(
    folderBackups(view, name).flatMap(({ snapshot: { mounts = [], lostMounts = [] } }) => [
      ...mounts,
      ...lostMounts,
    ]),
  );
}

/** A mount that is there but empty may be a blank disk in place of a dead one. It counts as lost, unless it is the same. */
export function judgeMounts(expected: readonly ExpectedMount[], seen: readonly SeenPoint[]): JudgedMounts {
  const isLost = ({ path, bornAt, mayBePlain = false }: ExpectedMount): boolean => {
    const now = seen.find((each) => each.path === path);
    if (now?.kind == null) return !(mayBePlain && now?.hasFiles === true);
    return !(now.hasFiles || now.kind === 'memory' || (bornAt > 0 && now.bornAt === bornAt));
  };
  return {
    mounts: recorded(seen.filter(({ kind, hasFiles }) => kind !== null && hasFiles)),
    lost: recorded(expected.filter(isLost)),
  };
}

/** The paths that a restore must leave alone. It may fill a blank disk. */
export function bareMountPoints(
  expected: readonly ExpectedMount[],
  seen: readonly SeenPoint[],
): readonly string[] {
  return judgeMounts(expected, seen)
    .lost.map(({ path }) => path)
    .filter((path) => seen.find((each) => each.path === path)?.kind == null);
}

/** The outer ones come first. */
function recorded(mounts: readonly InnerMount[]): readonly InnerMount[] {
  return distinctMounts(mounts)
    .toSorted((a, b) => a.path.split('/').length - b.path.split('/').length)
    .slice(0, MOUNTS_MAX);
}
