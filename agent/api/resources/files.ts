import { hash } from 'node:crypto';
import { addAbortSignal } from 'node:stream';
import type { z } from 'zod';
import { mayView } from '../../../src/api/access.ts';
import { mustFindVolume, mustNotBeLost } from '../../../src/api/data/volume.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import {
  entryShape,
  fileEndpoints,
  folderQueryShape,
  renameShape,
  searchShape,
  uploadShape,
} from '../../../src/api/endpoints/files.ts';
import {
  type DiskSource,
  type FileSource,
  fileSourceResource,
  findFileSource,
  mayBrowse,
  mustBeAllowedSource,
} from '../../../src/api/files/file-sources.ts';
import {
  EDIT_BYTES_MAX,
  type FileChangeResource,
  type FileDeletionResource,
  type FileSourcesResource,
  type SmallFileResource,
} from '../../../src/api/files/file-types.ts';
import { decodeRaw, encodeRaw, rawOf, shownOf, splitPath } from '../../../src/api/files/raw-path.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { PROVIDER_VAR } from '../../../src/lib/databases/servers.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { type ApiRequest, ok } from '../api.ts';
import { bodyUntil } from '../body-until.ts';
import { download } from '../download.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { grantFor, presentOf } from './read-access.ts';
import { searchSources, surveySources } from './file-search.ts';
import { databaseOfTrashed } from '../../../src/data/databases/images/trashed-dump.ts';
import type { SqlOutcome } from '../../../src/interfaces/image-servers.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { imageSql } from './image-servers.ts';
import { noteAction } from './noted-actions.ts';

export const fileRoutes = [
  route(fileEndpoints.sources, sources),
  route(fileEndpoints.source, (request) => ok(fileSourceResource(request.view(), mustFindSource(request)))),
  route(fileEndpoints.list, async (request) =>
    ok(await request.api.fileBrowser.list(mustFindSource(request), rawQuery(request, folderQueryShape))),
  ),
  route(fileEndpoints.open, open),
  route(fileEndpoints.download, (request) =>
    sendFiles(request, mustFindSource(request), rawQuery(request, folderQueryShape).path),
  ),
  route(fileEndpoints.upload, upload),
  route(fileEndpoints.search, async (request) =>
    ok(await searchSources(request, rawQuery(request, searchShape))),
  ),
  route(fileEndpoints.rename, renameEntry),
  route(fileEndpoints.delete, remove),
  route(fileEndpoints.undelete, undelete),
  route(fileEndpoints.restore, (request, body) => restoreFiles(request, mustFindSource(request), body)),
];

const SMALL_FILE_MS = 60_000;
const BATCH_MS = 10 * 60_000;
/** A paused download would otherwise keep its files open for ever. */
const PAUSE_MS_MAX = 10 * 60_000;

async function sources(request: ApiRequest): Promise<Reply<FileSourcesResource>> {
  const { sources: all, silent } = await surveySources(request);
  const view = request.view();
  const found = all.filter((source) => mayBrowse(view, request.caller, source));
  return ok({ sources: found.map((source) => fileSourceResource(view, source)), silent_peers: silent });
}

async function open(request: ApiRequest): Promise<Reply<SmallFileResource>> {
  const source = mustFindSource(request);
  const { path } = rawQuery(request, uploadShape);
  const { isArchive, out } = await request.api.fileBrowser.read(source, path);
  let content = Buffer.alloc(0);
  for await (const chunk of addAbortSignal(AbortSignal.timeout(SMALL_FILE_MS), out)) {
    content = Buffer.concat([content, chunk as Buffer]);
    if (isArchive || content.length > EDIT_BYTES_MAX)
      throw new PlatformError('too_large', `"${shownOf(path)}" is not a single file of up to 1 MiB`, {
        hint: 'Download it instead',
      });
  }
  return ok({ base64: content.toString('base64'), sha256: hash('sha256', content) });
}

export async function sendFiles(request: ApiRequest, source: FileSource, path: string): Promise<null> {
  const { api, response } = request;
  using watch = api.openStreams.watch(grantFor(request, source));
  const { isArchive, bytes, out } = await api.fileBrowser.read(source, path);
  const name =
    (shownOf(splitPath(path).name) || `${source.app?.name ?? 'folder'}-${source.name}`) +
    (isArchive ? '.tar.zst' : '');
  // An app's file must never open as a page or script of the dashboard's origin.
  response.setHeader('Content-Disposition', `attachment; filename*=UTF-8''${encodeRaw(rawOf(name))}`);
  response.setHeader('X-Content-Type-Options', 'nosniff');
  response.setHeader('Content-Security-Policy', "default-src 'none'; sandbox allow-downloads");
  const type = isArchive ? 'application/zstd' : 'application/octet-stream';
  response.setTimeout(PAUSE_MS_MAX, () => response.destroy());
  await download(request, out, {
    what: 'file',
    type,
    ...(bytes !== null && { length: bytes }),
    ended: watch.signal,
  });
  out.destroy();
  return null;
}

async function upload(request: ApiRequest): Promise<Reply<FileChangeResource>> {
  const { api, message } = request;
  const source = mustFindWritable(request);
  const asked = { ...rawQuery(request, uploadShape), bytes: Number(message.headers['content-length']) };
  if (!Number.isSafeInteger(asked.bytes))
    throw new PlatformError('bad_request', 'An upload needs the header Content-Length');
  using watch = api.openStreams.watch(grantFor(request, source));
  const body = bodyUntil(watch.signal, message);
  const change = await api.fileBrowser.write(source, asked, body).finally(() => body.destroy());
  await noteChange(request, source.app, `Edited or uploaded files in volume ${source.name}`);
  return ok(change);
}

async function renameEntry(request: ApiRequest): Promise<Reply<FileChangeResource>> {
  const source = mustFindWritable(request);
  const { path, to } = rawQuery(request, renameShape);
  const change = await request.api.fileBrowser.renameEntry(source, path, to);
  await noteChange(request, source.app, `Renamed files in volume ${source.name}`);
  return ok(change);
}

async function remove(request: ApiRequest): Promise<Reply<FileDeletionResource>> {
  const source = mustFindWritable(request);
  const change = await request.api.fileBrowser.delete(source, rawQuery(request, entryShape).path);
  await noteChange(request, source.app, `Deleted files in volume ${source.name}`);
  return ok(change);
}

async function undelete(request: ApiRequest): Promise<Reply<FileChangeResource>> {
  const source = mustFindSource(request);
  if (source.kind !== 'replaced' || source.app.destroyed || !source.app.volumes.has(source.volume))
    throw new PlatformError('invalid_params', 'These are not deleted files of an existing volume', {
      hint: 'Restore them instead',
    });
  mustNotBeServer(source.app);
  const { path } = rawQuery(request, entryShape);
  if (databaseOfTrashed(path) !== null)
    return restoreFiles(request, source, { path, into: { app: source.app.id, name: source.volume } });
  const change = await request.api.fileBrowser.undelete(source, path);
  await noteChange(request, source.app, `Restored files in volume ${source.name} from the trash`);
  return ok(change);
}

export async function restoreFiles(
  request: ApiRequest,
  source: FileSource,
  { path, into, files }: BodyOf<typeof fileEndpoints.restore>,
): Promise<Reply<FileChangeResource>> {
  if (source.kind === 'volume')
    throw new PlatformError('invalid_params', 'Cannot restore from a volume', {
      hint: 'Choose a backup, or a folder in the trash',
    });
  const app = request.appNamed(into.app, 'operate');
  const volume = mustFindVolume(app, into.name);
  mustNotBeServer(app);
  mustNotBeLost(request.view(), app, volume);
  const sql = await asSql(request, source, path, { app, volume }, files);
  const { warnings } = sql.isLoaded
    ? { warnings: [] }
    : await request.api.fileBrowser.restore(source, path, { app: app.id, volume: volume.id });
  const change = { warnings: [...sql.warnings, ...warnings] };
  const from = source.kind === 'backup' ? `backup ${source.copy.id.slice(0, 8)}` : 'the trash';
  await noteChange(
    request,
    app,
    `Restored ${path === null ? '' : 'files in '}volume ${volume.name} from ${from}`,
  );
  return ok(change);
}

async function asSql(
  request: ApiRequest,
  source: FileSource,
  path: string | null,
  into: OwnedVolume,
  files: boolean | undefined,
): Promise<SqlOutcome> {
  const { restoreAsSql, dataOfSource, loadTrashed } = await imageSql();
  if (path !== null && source.kind === 'replaced' && files !== true && databaseOfTrashed(path) !== null)
    return { isLoaded: true, warnings: await loadTrashed(request, source, path, into) };
  if (path !== null || source.app === null) return { isLoaded: false, warnings: [] };
  return restoreAsSql(request, dataOfSource(source), into, { files });
}

/** An unbroken batch gets one event. It names no file, because the app's viewers may not list them. */
async function noteChange(request: ApiRequest, app: App, text: string): Promise<void> {
  const last = request.view().timeline.change.find((entry) => entry.app === app.id && entry.deed === 'note');
  const isNoted =
    last?.user === request.caller.user &&
    last.words[0] === text &&
    Math.abs(Date.now() - last.hlc.ms) < BATCH_MS;
  if (!isNoted) await noteAction(request, app.id, text);
}

/** A source whose app the caller may not see does not exist. */
function mustFindSource(request: ApiRequest): FileSource {
  const source = findFileSource(request.view(), presentOf(request), request.param('source'));
  if (source === undefined || (source.app !== null && !mayView(request.caller, source.app)))
    throw notFound('source', "Couldn't find that volume or backup.");
  mustBeAllowedSource(request.view(), request.caller, source);
  return source;
}

function mustFindWritable(request: ApiRequest): DiskSource {
  const source = mustFindSource(request);
  if (source.kind !== 'volume')
    throw new PlatformError('invalid_params', 'Backups and the trash are read-only');
  mustNotBeServer(source.app);
  return source;
}

/** A server's files are consistent only as a whole, and its follower would miss the change. */
function mustNotBeServer({ name, config }: App): void {
  if (!config.has(PROVIDER_VAR)) return;
  throw new PlatformError('invalid_params', `The file browser cannot change the database server "${name}"`, {
    hint: 'Restore a backup instead. See `kith backups`',
  });
}

/** `URLSearchParams` would replace the bytes of names that are not UTF-8. */
function rawQuery<Query>({ message }: ApiRequest, shape: z.ZodType<Query>): Query {
  const pairs = (message.url ?? '').matchAll(/[?&](\w+)=([^&]*)/g);
  return parseParams(
    shape,
    Object.fromEntries(pairs.map(([, key = '', value = '']) => [key, decodeRaw(value)])),
  );
}
