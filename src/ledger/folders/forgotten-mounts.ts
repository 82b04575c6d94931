import type { FolderSnapshot } from '../backups/backup-types.ts';
import type { View } from '../view.ts';
import type { InnerMount } from './folder-types.ts';

/** Another disk at the same path is not forgotten. */
export function isForgotten(view: View, name: string, { path, bornAt }: InnerMount): boolean {
  return forgottenMounts(view, name).some((each) => each.path === path && each.bornAt === bornAt);
}

export function forgottenMounts(view: View, name: string): readonly InnerMount[] {
  return distinctMounts(
    [...(view.folders.get(name)?.values() ?? [])].flatMap((place) => place.forgottenMounts ?? []),
  );
}

/** The mounts that a snapshot lacks, and that an admin still wants. */
export function missingMounts(view: View, { name, lostMounts = [] }: FolderSnapshot): readonly string[] {
  return lostMounts.filter((mount) => !isForgotten(view, name, mount)).map(({ path }) => path);
}

export function distinctMounts(mounts: readonly InnerMount[]): readonly InnerMount[] {
  return [...new Map(mounts.map(({ path, bornAt }) => [`${bornAt} ${path}`, { path, bornAt }])).values()];
}
