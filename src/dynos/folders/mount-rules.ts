import { notFound, PlatformError } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import { privilegesOf, type Privilege } from '../../ledger/containers/privileges.ts';
import type { FolderPlace } from '../../ledger/folders/folder-types.ts';
import type { View } from '../../ledger/view.ts';
import { mayBeFolder } from './folder-paths.ts';

export function mustFindFolder({ folders }: View, name: string): ReadonlyMap<PeerId, FolderPlace> {
  const hosts = folders.get(name);
  if (hosts !== undefined) return hosts;
  throw notFound(
    'folder',
    `The cluster has no folder ${JSON.stringify(name)}`,
    'Add it with `kith folders:add NAME PATH`',
  );
}

/** Rejects mounts of unknown folders, and those that could change the system. */
export function mustBeUsableFolders(view: View, privileges: readonly Privilege[]): void {
  for (const { name, readonly } of privilegesOf({ privileges }, 'folder')) {
    const places = [...mustFindFolder(view, name).values()];
    if (!readonly && places.some(({ realPath }) => !mayBeFolder(realPath, 'write')))
      throw new PlatformError(
        'invalid_params',
        `The folder "${name}" belongs to the system. Mount it read-only`,
      );
  }
}
