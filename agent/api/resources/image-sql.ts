import { z } from 'zod';
import { unpacked } from '../../../outside/unpacked.ts';
import { mustBeAllowedCopy } from '../../../src/api/data/copy-access.ts';
import { serviceOfCopy, unsuitableCopy } from '../../../src/api/data/copy.ts';
import type { ImageLoginResource, ImageServerResource } from '../../../src/api/data/image-server.ts';
import { mustFindVolume, type Warned } from '../../../src/api/data/volume.ts';
import { runningDynos } from '../../../src/api/dynos/dyno.ts';
import { sqlQuery } from '../../../src/api/endpoints/image-servers.ts';
import { type FileSource, sourceOfCopy } from '../../../src/api/files/file-sources.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import {
  mustHaveEngine,
  planRestore,
  serverOn,
} from '../../../src/data/databases/images/plan-sql-restore.ts';
import { databaseOfTrashed } from '../../../src/data/databases/images/trashed-dump.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { SqlLoad, SqlOutcome, StoredData } from '../../../src/interfaces/image-servers.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { DataCopy, DiskCopy } from '../../../src/ledger/backups/copy-types.ts';
import { currentSlug } from '../../../src/ledger/releases/current-release.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { serverKind } from '../../../src/lib/databases/engines.ts';
import { type ImageServer, imageServersOf, type Unseal } from '../../../src/lib/databases/image-servers.ts';
import { isKithServer } from '../../../src/lib/databases/servers.ts';
import { type ApiRequest, ok } from '../api.ts';
import { downloadOnceReadable } from '../download.ts';
import { limitBytes } from '../limit-bytes.ts';
import { withUpload } from '../read-upload.ts';
import type { Reply } from '../reply.ts';
import { grantFor, mustBeReadable, presentOf } from './read-access.ts';
import { noteAction } from './noted-actions.ts';

/** A whole copy of a volume. `app` and `name` say which, if that is known. */
export type VolumeData = { readonly data: StoredData; readonly app: App | undefined; readonly name: string };
export type RestoreWish = { readonly [Name in keyof SqlLoad]?: SqlLoad[Name] | undefined } & {
  readonly files?: boolean | undefined;
};

const DUMP_BYTES_MAX = 1024 ** 4;
const partQuery = sqlQuery.extend({ app: z.string().default(''), volume: z.string().optional() });

export async function listServers(request: ApiRequest): Promise<Reply<readonly ImageServerResource[]>> {
  const app = request.app();
  const dynos = runningDynos(app, request.peers()).filter(({ state }) => state === 'up');
  const shown = imageServersOf(app, unsealer(request)(app)).map(async (server) => ({
    process_type: server.type,
    engine: server.engine,
    port: server.port,
    volume: server.volume && { id: server.volume.id, name: server.volume.name },
    dyno: dynos.find(({ type }) => type === server.type)?.name ?? null,
    client: await request.api.imageServers.client(server),
  }));
  return ok(await Promise.all(shown));
}

export function showLogin(request: ApiRequest): Reply<ImageLoginResource> {
  const { user, password, database } = mustFindServer(request).login;
  return ok({ user, password, database });
}

export async function dumpServer(request: ApiRequest): Promise<null> {
  const { api } = request;
  const ref = { app: request.app().id, type: mustFindServer(request).type };
  const { database = null } = parseParams(sqlQuery, request.query());
  using watch = api.openStreams.watch(request.grant('deploy'));
  return await sendSql(
    request,
    api.imageServers.dump(ref, database, request.signal(watch.signal)),
    watch.signal,
  );
}

/** Stores the whole upload first, so that a slow link holds no locks in the database. */
export async function loadServer(request: ApiRequest): Promise<Reply<Warned>> {
  const { api } = request;
  const ref = { app: request.app().id, type: mustFindServer(request).type };
  const { database = null, reset = null, trash } = parseParams(sqlQuery, request.query());
  const tables = request.searchParams().getAll('table');
  using watch = api.openStreams.watch(request.grant('operate'));
  const { id: blob } = await withUpload(request, watch.signal, (body) =>
    api.blobs.write(body.compose(limitBytes('dump', DUMP_BYTES_MAX))),
  );
  try {
    watch.signal.throwIfAborted();
    const dump = { tag: 'upload', blob, peer: api.localPeer.self } as const;
    const warnings = await api.imageServers.load(ref, dump, database, { reset, trash, tables });
    await noteAction(request, ref.app, 'Loaded a dump into the database');
    return ok(warnings.length > 0 ? { warnings } : {});
  } finally {
    await api.volumes.drop(blob);
  }
}

export async function downloadSql(request: ApiRequest, copy: DataCopy): Promise<null> {
  const { api, caller } = request;
  const [view, { subject }] = [request.view(), copy];
  mustBeAllowedCopy(view, caller, copy, null);
  const source = mustBeReadable(request, copy);
  const { app, volume, database = null } = parseParams(partQuery, request.query());
  if (volume !== undefined && subject.type !== 'cluster')
    throw unsuitableCopy(view, copy, 'Cannot choose a volume');
  using watch = api.openStreams.watch(
    subject.type === 'cluster' ? request.entry() : request.grant('operate', subject.app),
  );
  if (subject.type === 'database') {
    if (serverKind(serviceOfCopy(view, copy))?.dumpEnding !== 'sql')
      throw new PlatformError('invalid_params', `${copy.id} is a dump already, but not one in SQL`, {
        hint: 'Leave out --sql. For PostgreSQL, `pg_restore -f FILE.sql` converts it',
      });
    const dump = api.backups.read(source, {
      volume: null,
      path: null,
      isUnsealed: true,
      onPacking: () => undefined,
    });
    return await sendSql(request, unpacked(dump), watch.signal);
  }
  if (subject.type === 'cluster' && volume === undefined)
    throw new PlatformError('invalid_params', `${copy.id} is a backup of the whole cluster`, {
      hint: 'Add --volume APP/NAME',
    });
  const owner = subject.type === 'cluster' ? request.appNamed(app, 'operate') : view.apps.get(subject.app);
  const part = owner !== undefined && volume !== undefined ? mustFindVolume(owner, volume) : null;
  const data = { tag: 'copy', id: copy.id, volume: part?.id ?? null } as const;
  const name = subject.type === 'cluster' ? (part?.name ?? '') : subject.name;
  return await sendCopy(request, { data, app: owner, name }, database, watch.signal);
}

export async function downloadDiskSql(request: ApiRequest, copy: DiskCopy): Promise<null> {
  const source = sourceOfCopy(request.view(), presentOf(request), copy);
  const [path = ''] = copy.files?.paths ?? [];
  if (source === undefined || (copy.files !== undefined && databaseOfTrashed(path) === null))
    throw new PlatformError('invalid_params', `${copy.id} has no whole database`, {
      hint: 'Leave out --sql',
    });
  using watch = request.api.openStreams.watch(grantFor(request, source));
  if (copy.files !== undefined)
    return await sendSql(
      request,
      unpacked((await request.api.fileBrowser.read(source, path)).out),
      watch.signal,
    );
  const { database = null } = parseParams(sqlQuery, request.query());
  return await sendCopy(request, dataOfSource(source), database, watch.signal);
}

export function dataOfSource(source: FileSource): VolumeData {
  const data: StoredData =
    source.kind === 'backup'
      ? { tag: 'copy', id: source.copy.id, volume: source.volume }
      : { tag: 'disk', id: source.id, path: '' };
  return { data, app: source.app ?? undefined, name: source.name };
}

/** Every restore of a whole volume asks here first. Unless the outcome `isLoaded`, it goes on with the files. */
export async function restoreAsSql(
  request: ApiRequest,
  copy: VolumeData,
  into: OwnedVolume,
  { files = false, reset = true, trash = true, tables = [] }: RestoreWish,
): Promise<SqlOutcome> {
  if (files && tables.length > 0)
    throw new PlatformError('invalid_params', 'Cannot restore single tables as files');
  if (files || (copy.app?.id === into.app.id && tables.length === 0))
    return { isLoaded: false, warnings: [] };
  const [unseal, origin] = [unsealer(request), originOf(copy)];
  const from = origin?.app.destroyed === false ? origin : null;
  const plan =
    tables.length === 0
      ? planRestore(from, into, unseal)
      : ({
          tag: 'sql',
          server: mustHoldServer(request, into),
          source: from && serverOn(from, unseal),
        } as const);
  if (plan.tag === 'files') return { isLoaded: false, warnings: plan.warnings };
  const { server, source } = plan;
  if (source !== null) mustHaveEngine(into.app, server, source.engine);
  return await request.api.imageServers.restore(
    { app: into.app.id, type: server.type },
    {
      copy: { data: copy.data, origin: origin && { app: origin.app.id, volume: origin.volume.id } },
      database: source?.login.database ?? null,
      triesLogin: source === null && tables.length === 0,
      reset,
      trash,
      tables,
    },
  );
}

/** Undoes a load. */
export async function loadTrashed(
  request: ApiRequest,
  source: FileSource,
  path: string,
  into: OwnedVolume,
): Promise<readonly string[]> {
  const ref = { app: into.app.id, type: mustHoldServer(request, into).type };
  const database = source.app?.id === into.app.id ? databaseOfTrashed(path) : null;
  const how = { reset: true, trash: true, tables: [] };
  return await request.api.imageServers.load(ref, { tag: 'disk', id: source.id, path }, database, how);
}

async function sendCopy(
  request: ApiRequest,
  copy: VolumeData,
  database: string | null,
  ended: AbortSignal,
): Promise<null> {
  const origin = originOf(copy);
  // Spares the fetch of what may be terabytes of photos.
  if (
    origin !== null &&
    currentSlug(origin.app) !== null &&
    !isKithServer(origin.app) &&
    origin.volume.mount !== null
  )
    mustHoldServer(request, origin);
  const stored = { data: copy.data, origin: origin && { app: origin.app.id, volume: origin.volume.id } };
  return await sendSql(request, await request.api.imageServers.dumpCopy(stored, database), ended);
}

async function sendSql(
  request: ApiRequest,
  sql: AsyncIterable<Uint8Array>,
  ended: AbortSignal,
): Promise<null> {
  await downloadOnceReadable(request, sql, () => ({ what: 'SQL dump', type: 'application/sql', ended }));
  return null;
}

function originOf({ app, name }: VolumeData): OwnedVolume | null {
  const volume = app?.volumes.values().find((each) => each.name === name);
  return app === undefined || volume === undefined ? null : { app, volume };
}

function mustFindServer(request: ApiRequest): ImageServer {
  const [app, type] = [request.app(), request.param('type')];
  const server = imageServersOf(app, unsealer(request)(app)).find((each) => each.type === type);
  if (server !== undefined) return server;
  throw notFound('server', `"${app.name}" runs no image of MySQL, MariaDB or PostgreSQL as "${type}"`);
}

function mustHoldServer(request: ApiRequest, owned: OwnedVolume): ImageServer {
  const server = serverOn(owned, unsealer(request));
  if (server !== null) return server;
  throw new PlatformError(
    'invalid_params',
    `No image of MySQL, MariaDB or PostgreSQL has its data in the volume "${owned.volume.name}" of "${owned.app.name}"`,
    { hint: "Choose the volume of the database's own app. See `kith backups`" },
  );
}

function unsealer({ api }: ApiRequest): (app: App) => Unseal {
  return (app) => (key, sealed) => api.localPeer.open(app.id, key, sealed);
}
