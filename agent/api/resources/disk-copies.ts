/* A folder that a host has set aside needs the same rights by its id as in the file browser. */
import { mustBeInScope } from '../../../src/api/access.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import type { backupEndpoints } from '../../../src/api/endpoints/backups.ts';
import { fileEndpoints } from '../../../src/api/endpoints/files.ts';
import { mayBrowse, sourceOfCopy } from '../../../src/api/files/file-sources.ts';
import { rawOf } from '../../../src/api/files/raw-path.ts';
import { isInScope } from '../../../src/api/people/scopes.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { DiskCopies } from '../../../src/interfaces/kept-data.ts';
import type { DiskCopy } from '../../../src/ledger/backups/copy-types.ts';
import type { ApiRequest } from '../api.ts';
import { download } from '../download.ts';
import { presentOf } from './read-access.ts';
import { restoreFiles, sendFiles } from './files.ts';

export async function visibleDiskCopies(request: ApiRequest, id?: string): Promise<DiskCopies> {
  const { api, caller } = request;
  // The list names files. At a site, only the office's admins may browse them.
  const mayList = caller.onlyOn === undefined && isInScope(caller.scopes, fileEndpoints.sources);
  if (!mayList || (id !== undefined && !/^[0-9a-f]{10}$/.test(id))) return { copies: [], silent: [] };
  const { copies, silent } = await api.keptData.list({ all: true, id });
  const [view, present] = [request.view(), presentOf(request)];
  const isVisible = (copy: DiskCopy): boolean => {
    const source = sourceOfCopy(view, present, copy);
    return source === undefined
      ? caller.role === 'admin' && caller.scopes.includes('global')
      : mayBrowse(view, caller, source);
  };
  return { copies: copies.filter(isVisible), silent };
}

/** Without a path, a copy of single files brings back each of them and leaves the rest of the volume alone. */
export async function restoreDiskCopy(
  request: ApiRequest,
  copy: DiskCopy,
  { into, path = null, tables, files: asFiles }: BodyOf<typeof backupEndpoints.restoreCopy>,
): Promise<readonly string[]> {
  mustBeInScope(request.caller, fileEndpoints.restore);
  const { id, files } = copy;
  const source = sourceOfCopy(request.view(), presentOf(request), copy);
  const refusal = (why: string, hint: string): Error =>
    new PlatformError('invalid_params', `Cannot restore ${id}: ${why}`, { hint });
  const toRead = `To see what it has, run \`kith backups:download ${id} -o files.tar.zst\``;
  if (source === undefined) throw refusal('it has no whole files of a known volume', toRead);
  if (tables !== undefined)
    throw refusal(
      'single tables come only from backups',
      `Run \`kith backups:download ${id} --sql -o FILE\`, and take them from that file`,
    );
  if (into == null && source.app.destroyed)
    throw refusal(
      `the app "${source.app.name}" was destroyed`,
      'Restore the app instead (see `kith backups`), or add --into APP/VOLUME',
    );
  if (source.kind === 'dyno')
    return (await import('./dyno-copies.ts')).restoreDynoCopy(
      request,
      await withFiles(request, copy),
      source,
      {
        into: into ?? null,
        path,
      },
    );
  if (path === null && files !== undefined && (files.hasMore || files.paths.length === 0))
    throw refusal('its host has not listed all of its files', `Choose one with --path. ${toRead}`);
  const place = into ?? { app: source.app.id, name: source.name };
  const warnings = new Set<string>();
  for (const each of path === null && files !== undefined ? files.paths : [path])
    for (const warning of (await restoreFiles(request, source, { path: each, into: place, files: asFiles }))
      .body.warnings)
      warnings.add(warning);
  return [...warnings];
}

export async function downloadDiskCopy(request: ApiRequest, copy: DiskCopy, path: string): Promise<null> {
  const { api } = request;
  const source = sourceOfCopy(request.view(), presentOf(request), copy);
  await withFiles(request, copy);
  if (source !== undefined) return sendFiles(request, source, rawOf(path));
  using watch = api.openStreams.watch({ ...request.entry(), needsAdmin: true });
  const { isArchive, out } = await api.keptData.read(copy, rawOf(path));
  const type = isArchive ? 'application/zstd' : 'application/octet-stream';
  await download(request, out, { what: 'file', type, ended: watch.signal });
  return null;
}

/** The data of an ended dyno may still be in that dyno. */
async function withFiles({ api }: ApiRequest, copy: DiskCopy): Promise<DiskCopy> {
  if (copy.trashed?.isLeft !== true) return copy;
  await api.unkept.fetch(copy.peer, copy.id);
  return (await api.keptData.list({ all: true, id: copy.id }, copy.peer)).copies[0] ?? copy;
}
