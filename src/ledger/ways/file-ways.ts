import { valuesWhere } from '../../lib/collections/from-values.ts';
import { isWithin } from '../../lib/limits/mount-paths.ts';
import type { App } from '../apps/app-types.ts';
import { privilegesOf, type PrivilegeOf } from '../containers/privileges.ts';
import type { FolderPlace } from '../folders/folder-types.ts';
import type { View } from '../view.ts';
import { sharedVolume, sharesFrom } from '../volumes/shares.ts';

/** Another app can write to the volume or host folder `name`, which this app owns or mounts. */
export type FileWay = { readonly tag: 'volume' | 'folder'; readonly name: string; readonly writer: App };

const appsWithFolders = valuesWhere((app: App) => !app.destroyed && foldersOf(app).length > 0);

export function fileWays(view: View, app: App): readonly FileWay[] {
  const ways = [...volumeWays(view, app), ...folderWays(view, app)].filter(
    ({ writer }) => writer.id !== app.id,
  );
  return [...new Map(ways.map((way) => [`${way.tag} ${way.name} ${way.writer.id}`, way])).values()];
}

/** A volume's owner counts even without a mount, because its operators can upload and restore files. */
function volumeWays(view: View, app: App): readonly FileWay[] {
  const own = app.volumes.values().map((volume) => ({ owner: app, volume }));
  const borrowed = app.shares.values().map((share) => sharedVolume(view, share));
  return [...own, ...borrowed].flatMap(({ owner, volume }) => {
    if (owner === null || volume === null) return [];
    const guests = sharesFrom(view, owner.id, volume.id).flatMap((share) =>
      share.isReadOnly ? [] : share.app,
    );
    return [owner, ...guests].map((writer): FileWay => ({ tag: 'volume', name: volume.name, writer }));
  });
}

function folderWays(view: View, app: App): readonly FileWay[] {
  return foldersOf(app).flatMap(({ name }) =>
    appsWithFolders(view.apps)
      .filter((other) => foldersOf(other).some((its) => !its.readonly && shareFiles(view, name, its.name)))
      .map((writer): FileWay => ({ tag: 'folder', name, writer })),
  );
}

/** Folders with different names share files if one lies within the other, on one host or on a network share. */
function shareFiles({ folders }: View, one: string, other: string): boolean {
  return [...(folders.get(one) ?? [])].some(([host, a]) =>
    [...(folders.get(other) ?? [])].some(
      ([otherHost, b]) =>
        (host === otherHost || (isRemote(a) && isRemote(b))) &&
        (isWithin(a.realPath, b.realPath) || isWithin(b.realPath, a.realPath)),
    ),
  );
}

function isRemote({ fileSystem }: FolderPlace): boolean {
  return /^(?:nfs|cifs|smb)/.test(fileSystem);
}

function foldersOf({ containers }: App): readonly PrivilegeOf<'folder'>[] {
  return [...containers.values()].flatMap((container) => privilegesOf(container, 'folder'));
}
