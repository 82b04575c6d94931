import { posix } from 'node:path';
import {
  folderResource,
  type FolderProgressResource,
  type FolderResource,
  type FolderRestoreResource,
} from '../../../src/api/data/folder.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import type { folderEndpoints } from '../../../src/api/endpoints/kith-folders.ts';
import type { FileSource } from '../../../src/api/files/file-sources.ts';
import type { FileSearchResource, FoundFileResource } from '../../../src/api/files/file-types.ts';
import { comparedWith, missingFirst, VERSIONS_MAX } from '../../../src/api/files/file-versions.ts';
import { decodeRaw } from '../../../src/api/files/raw-path.ts';
import { peerRef } from '../../../src/api/peer-names.ts';
import { rememberedMounts } from '../../../src/data/backups/folder-mounts.ts';
import { howToRefill, mountsText } from '../../../src/ledger/folders/mount-advice.ts';
import { forgottenMounts, isForgotten, missingMounts } from '../../../src/ledger/folders/forgotten-mounts.ts';
import {
  folderStates,
  hostOfFolder,
  howToPlace,
  whyNoFolderBackups,
} from '../../../src/data/backups/folder-rules.ts';
import { mustFindFolder } from '../../../src/dynos/folders/mount-rules.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import { shortBackupId } from '../../../src/ledger/backups/describe-backup.ts';
import { folderBackups } from '../../../src/ledger/backups/folder-backups.ts';
import { MOUNTS_MAX } from '../../../src/ledger/folders/folder-types.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from '../../../src/ledger/format.ts';
import { isWithin } from '../../../src/lib/limits/mount-paths.ts';
import { secondsLeft } from '../../../src/lib/text/time-left.ts';
import { mustHaveFormat } from '../../../src/upgraded.ts';
import type { PeerId } from '../../../src/ids.ts';
import { type ApiRequest, ok } from '../api.ts';
import type { Reply } from '../reply.ts';
import { noteAction } from './noted-actions.ts';

export async function chooseBackups(
  request: ApiRequest,
  { backups: isOn }: BodyOf<typeof folderEndpoints.update>,
): Promise<Reply<FolderResource>> {
  const name = request.param('folder');
  if (isOn || request.view().backedUpFolders?.has(name) !== true) mustFindFolder(request.view(), name);
  if (isOn) {
    const ready = folderStates(request.view(), request.peers(), name).filter(
      ({ state }) => state === 'ready',
    );
    await Promise.all(ready.map(({ peer }) => request.api.backups.folders.mustRead(peer, name)));
  }
  await request.command({ type: 'folder.backups', name, isOn });
  if (!isOn) await endWait(request, name, null);
  const folder = folderResource(request.view(), request.peers(), name);
  const expiry =
    folder.last_backup == null ? null : `The backups that have "${name}" expire as new ones are made`;
  const hostless =
    folder.hosts.length > 0
      ? null
      : `The folder "${name}" has no host, so backups are partial until you run ${howToPlace(request.view(), name)}`;
  const warnings = isOn ? [whyNoFolderBackups(request.view()), hostless] : [expiry];
  return ok({ ...folder, warnings: warnings.filter((each) => each !== null) });
}

/** Also forgets the mounts inside that one. */
export async function forgetMount(
  request: ApiRequest,
  { path: given }: BodyOf<typeof folderEndpoints.forgetMount>,
): Promise<Reply<FolderResource>> {
  const [name, view] = [request.param('folder'), request.view()];
  const places = mustFindFolder(view, name);
  mustHaveFormat(view, FORMAT_WITH_SAFE_DEFAULTS, 'forget a mount');
  const roots = [...places.values()].flatMap(({ path, realPath }) => [path, realPath]);
  const paths = given.startsWith('/')
    ? roots.map((root) => posix.relative(root, given))
    : [posix.join(given, '.').replace(/\/$/, '')];
  const all = rememberedMounts(view, name);
  const chosen = all.filter((mount) => paths.some((path) => isWithin(path, mount.path)));
  const known = [...new Set(all.map(({ path }) => path))];
  if (chosen.length === 0)
    throw notFound(
      'mount',
      `No backup of the folder "${name}" has a mount at ${JSON.stringify(given)}`,
      known.length === 0
        ? 'They have no mounts, so there is nothing to forget'
        : `They have ${mountsText(known)}`,
    );
  const added = chosen.filter((mount) => !isForgotten(view, name, mount));
  const forgotten = [...forgottenMounts(view, name), ...added].slice(-MOUNTS_MAX);
  for (const [host, place] of places)
    await request.command({
      type: 'folder.set',
      name,
      host,
      place: { ...place, forgottenMounts: forgotten },
    });
  const mounts = mountsText([...new Set(chosen.map(({ path }) => path))]);
  return ok({
    ...folderResource(request.view(), request.peers(), name),
    warnings: [
      `Backups of "${name}" no longer need ${mounts}, and those that have its files expire as usual. Until then, a restore writes those files into the folder itself`,
    ],
  });
}

export async function restoreFolder(
  request: ApiRequest,
  { backup: id, path = null, overwrite = false }: BodyOf<typeof folderEndpoints.restore>,
): Promise<Reply<FolderRestoreResource>> {
  const [name, view] = [request.param('folder'), request.view()];
  if (overwrite && path === null)
    throw new PlatformError('invalid_params', 'Cannot overwrite a whole host folder', {
      hint: 'Name the file or folder to replace in "path"',
    });
  const places = mustFindFolder(view, name);
  const all = folderBackups(view, name);
  const backup = all.find(({ run }) => shortBackupId(run).toLowerCase() === id.toLowerCase());
  if (backup === undefined)
    throw notFound(
      'backup',
      `Couldn't find a backup "${id}" that has the folder "${name}".`,
      all[0] === undefined ? 'See `kith folders`' : `The newest one is ${shortBackupId(all[0].run)}`,
    );
  const host = hostOfFolder(view, request.peers(), name);
  if ('obstacle' in host)
    throw new PlatformError('unavailable', host.obstacle, {
      hint: `Mount its disk, or give it another place with ${howToPlace(view, name)}`,
    });
  const asked = { name, snapshot: backup.snapshot.id, path, overwrites: overwrite };
  const done = await request.api.backups.folders.restore(host.peer, asked);
  const { added, replaced, warnings } = done;
  if (added + replaced > 0)
    await noteAction(
      request,
      null,
      `Restored files in the host folder ${name} from backup ${shortBackupId(backup.run)}`,
    );
  const { unread = 0, isShrunk = false } = backup.snapshot;
  // A name that the disk refuses would keep the folder waiting for ever, but room can be made, and a disk mounted.
  const isUnfinished = done.skipped.some(({ reason }) => ['no_room', 'denied', 'unmounted'].includes(reason));
  const refills = missingMounts(view, backup.snapshot)
    .filter((mount) => path === null || isWithin(path, mount) || isWithin(mount, path))
    .flatMap((mount) => {
      const refill = howToRefill(view, name, mount);
      return refill === null
        ? []
        : `This backup lacks ${mountsText([mount])}. To get those files, run ${refill}`;
    });
  if (path === null && !isShrunk && !isUnfinished) await endWait(request, name, host.peer);
  const isShared = places.values().every(({ fileSystem }) => /^(?:nfs|cifs|smb3|ceph|fuse)/.test(fileSystem));
  const hasOthers = folderStates(view, request.peers(), name).length > 1 && !isShared;
  return ok({
    peer: peerRef(view, host.peer),
    ...done,
    warnings: [
      ...warnings,
      ...refills,
      ...(refills.length === 0 && (unread > 0 || isShrunk)
        ? ['This backup may lack files. To add more, repeat this with an older one']
        : []),
      ...(hasOthers && added + replaced > 0
        ? ["Kith does not copy the files to the folder's other hosts"]
        : []),
    ],
  });
}

/** Lets dynos and backups use a folder that waited for its files, on one host or on all. */
async function endWait(request: ApiRequest, name: string, only: PeerId | null): Promise<void> {
  for (const [host, { isUnfilled, ...place }] of request.view().folders.get(name) ?? [])
    if (isUnfilled === true && (only ?? host) === host)
      await request.command({ type: 'folder.set', name, host, place });
}

export async function showProgress(request: ApiRequest): Promise<Reply<FolderProgressResource>> {
  const name = request.param('folder');
  mustFindFolder(request.view(), name);
  const host = hostOfFolder(request.view(), request.peers(), name);
  const found = 'peer' in host ? await request.api.backups.folders.progress(host.peer, name) : null;
  return ok({
    running: found !== null,
    done_bytes: found?.doneBytes ?? 0,
    total_bytes: found?.totalBytes ?? null,
    seconds_left: found && secondsLeft(found),
  });
}

/** A host folder is not walked, because it may be huge or slow. It is only asked for the paths that its backups have. */
export async function searchWithFolders(
  request: ApiRequest,
  sources: readonly FileSource[],
  search: (sources: readonly FileSource[]) => Promise<FileSearchResource>,
): Promise<FileSearchResource> {
  const groups = Map.groupBy(sources, ({ app, name }) => (app === null ? name : null));
  if (groups.keys().every((name) => name === null)) return await search(sources);
  const results = await Promise.all(
    [...groups].map(async ([name, some]) => {
      const found = await search(some);
      return name === null ? found : { ...found, files: await withStates(request, name, found.files) };
    }),
  );
  return {
    files: results
      .flatMap(({ files }) => files)
      .sort(missingFirst)
      .slice(0, VERSIONS_MAX),
    total: results.reduce((sum, { total }) => sum + total, 0),
    searched: results.reduce((sum, { searched }) => sum + searched, 0),
    unsearched: results.flatMap(({ unsearched }) => unsearched),
  };
}

async function withStates(
  request: ApiRequest,
  name: string,
  files: readonly FoundFileResource[],
): Promise<readonly FoundFileResource[]> {
  const host = hostOfFolder(request.view(), request.peers(), name);
  const paths = [...new Set(files.map(({ id }) => decodeRaw(id)))];
  const present =
    'peer' in host
      ? await request.api.backups.folders.lookUp(host.peer, name, paths).catch(() => null)
      : null;
  return files.map((file) => ({
    ...file,
    state: present === null ? 'unknown' : comparedWith(file, present),
    has_volume: request.view().folders.has(name),
  }));
}
