import { notFound, PlatformError } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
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

/** Rejects mounts of unknown folders, of those without a Docker host, and of those that could change the system. */
export function mustBeUsableFolders(
  view: View,
  peers: readonly PeerStatus[],
  privileges: readonly Privilege[],
): void {
  for (const { name, readonly } of privilegesOf({ privileges }, 'folder')) {
    const hosts = mustFindFolder(view, name);
    const places = [...hosts.values()];
    const without = peers.flatMap(({ peer, facts }) =>
      hosts.has(peer) && facts?.runtime === 'process' ? `"${facts.name}"` : [],
    );
    if (without.length === hosts.size)
      throw new PlatformError(
        'conflict',
        `A dyno needs Docker to mount the folder "${name}", which is only on ${without.join(' and ')}, without Docker`,
        {
          hint: `Install Docker there and restart the agent, or add a host with \`kith folders:add ${name} PATH --peer PEER\``,
        },
      );
    if (!readonly && places.some(({ realPath }) => !mayBeFolder(realPath, 'write')))
      throw new PlatformError(
        'invalid_params',
        `The folder "${name}" belongs to the system. Mount it read-only`,
      );
  }
}
