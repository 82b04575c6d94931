import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import { z } from 'zod';
import { mustBeAllowedCopy, visibleCopies } from '../../../src/api/data/copy-access.ts';
import { copyResource, runningBackupResource, unsuitableCopy } from '../../../src/api/data/copy.ts';
import type { CopyResource, RunningBackupResource } from '../../../src/api/data/copy.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { backupEndpoints, volumePathShape } from '../../../src/api/endpoints/backups.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { mustFindVolume, mustNotBeLost, ownedVolumes } from '../../../src/api/data/volume.ts';
import { PROVIDER_VAR } from '../../../src/lib/databases/servers.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { isSaved } from '../../../src/ledger/backups/copies.ts';
import type { DataCopy, RecordedCopy } from '../../../src/ledger/backups/copy-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { type ApiRequest, ok } from '../api.ts';
import { downloadOnceReadable } from '../download.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import type { SqlOutcome } from '../../../src/interfaces/image-servers.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { imageSql } from './image-servers.ts';
import type { RestoreWish } from './image-sql.ts';
import { findCopy, mustBeReadable, presentOf } from './read-access.ts';
import { withTrash } from './trash-replaced.ts';
import { ownAddon } from './addon-data.ts';
import { mustBeSqlDatabase, seesBackupsOf } from './backup-schedules.ts';
import { lastHeir } from '../../../src/ledger/apps/trash/heirs.ts';
import { lostSource } from '../../../src/ledger/apps/trash/awaited-data.ts';
import type { RunningRestoreResource } from '../../../src/api/data/running-restore.ts';
import { appRef } from '../../../src/api/app.ts';
import { mayView } from '../../../src/api/access.ts';
import { findAddonById } from '../../../src/ledger/addons/attachments.ts';
import { serverKind } from '../../../src/lib/databases/engines.ts';

export type Restore = BodyOf<typeof backupEndpoints.restoreCopy>;

export const copyRoutes = [
  route(backupEndpoints.copies, list),
  route(backupEndpoints.running, running),
  route(backupEndpoints.runningRestores, runningRestores),
];

const partShape = z.object({
  path: volumePathShape.optional(),
  app: z.string().default(''),
  volume: z.string().optional(),
});

/** Every route that restores by id ends here. */
export async function restoreCopy(
  request: ApiRequest,
  copy: DataCopy,
  { into, path = null, reset = true, trash = true, tables, files }: Restore,
): Promise<readonly string[]> {
  const { api, caller } = request;
  const view = request.view();
  const source = mustBeReadable(request, copy);
  const place = into ?? originOf(view, copy);
  const app = request.appNamed(place.app, 'operate');
  mustBeAllowedCopy(view, caller, copy, app);
  if ((isSaved(copy) || copy.kind === 'dump') && copy.subject.type === 'database') {
    if (path !== null) throw unsuitableCopy(view, copy, 'Cannot restore a path');
    const addon = mustBeSqlDatabase(request, app, place.name);
    if ('addon' in copy || tables !== undefined) ownAddon(request, 'operate', addon);
    const origin = 'addon' in copy ? copy.addon : findAddonById(view, copy.subject.addon);
    if (origin !== null && origin.service !== addon.service)
      throw unsuitableCopy(view, copy, `Cannot load it into ${serverKind(addon.service)?.title}`);
    const how = { resets: reset && tables === undefined, isOwnDump: true, ...(tables && { tables }) };
    const warnings = await withTrash(request, { addon, trash, signal: api.closing }, (hooks) =>
      api.backups.restoreDatabase(copy, addon, { ...how, ...hooks }),
    );
    const lost = lostSource(view, addon);
    if (lost !== null && tables === undefined)
      await request.command({ type: 'addon.discard', app: lost.app, addon: lost.id, isReplaced: true });
    return warnings;
  }
  const volume = mustFindVolume(app, place.name);
  if (copy.kind === 'live' && copy.volume === volume.id)
    throw unsuitableCopy(view, copy, 'Cannot restore a volume from itself');
  mustNotBeLost(view, app, volume);
  if (path !== null) mustTakePaths(app);
  const ref = { app: app.id, volume: volume.id };
  const sql =
    path === null ? await asSql(request, copy, { app, volume }, { files, reset, trash, tables }) : null;
  if (sql?.isLoaded === true) return sql.warnings;
  if (tables !== undefined) throw new PlatformError('invalid_params', 'Choose either tables or a path');
  await api.backups.restoreVolume(source, ref, path);
  return [...(sql?.warnings ?? []), ...(await finishRestore(request, ref))];
}

/** A backup of the cluster gives each volume its own files. */
async function asSql(
  request: ApiRequest,
  { id, subject }: DataCopy,
  into: OwnedVolume,
  wish: RestoreWish,
): Promise<SqlOutcome> {
  const from =
    subject.type === 'volume'
      ? { app: request.view().apps.get(subject.app), name: subject.name }
      : { app: into.app, name: into.volume.name };
  const data = { tag: 'copy', id, volume: subject.type === 'cluster' ? into.volume.id : null } as const;
  return (await imageSql()).restoreAsSql(request, { data, ...from }, into, wish);
}

export function finishRestore(request: ApiRequest, ref: VolumeRef): Promise<readonly string[]> {
  const app = request.appNamed(ref.app, 'operate');
  return request.api.servers.finishRestore(
    { app, volume: mustFindVolume(app, ref.volume) },
    request.api.closing,
  );
}

export async function downloadCopy(request: ApiRequest, copy: DataCopy): Promise<null> {
  const { api, caller } = request;
  const view = request.view();
  const { subject } = copy;
  mustBeAllowedCopy(view, caller, copy, null);
  const { path = null, app, volume: name } = partOf(request);
  if (path !== null && subject.type === 'database')
    throw unsuitableCopy(view, copy, 'Cannot download a path');
  if (name !== undefined && subject.type !== 'cluster')
    throw unsuitableCopy(view, copy, 'Cannot choose a volume');
  if (path !== null && subject.type === 'cluster' && name === undefined)
    throw new PlatformError('invalid_params', `${copy.id} is a backup of the whole cluster`, {
      hint: 'Add --volume APP/NAME',
    });
  const volume = name === undefined ? null : mustFindVolume(request.appNamed(app, 'operate'), name).id;
  using watch = api.openStreams.watch(
    subject.type === 'cluster' ? request.entry() : request.grant('operate', subject.app),
  );
  let type = 'application/octet-stream';
  const onPacking = (): void => {
    type = 'application/zstd';
  };
  const chunks = api.backups.read(mustBeReadable(request, copy), { volume, path, onPacking });
  await downloadOnceReadable(request, chunks, () => ({ what: 'backup', type, ended: watch.signal }));
  return null;
}

export function partOf(request: ApiRequest): z.infer<typeof partShape> {
  return parseParams(partShape, request.query());
}

export function mustFindCopy(request: ApiRequest, id: string = request.param('backup')): RecordedCopy {
  const found = findCopy(request, id);
  if (found !== undefined) return found;
  throw notFound('backup', `Couldn't find the backup "${id}".`, 'See `kith backups`');
}

/** A server's files are consistent only as a whole, and its follower would miss the change. */
export function mustTakePaths({ name, config }: App): void {
  if (!config.has(PROVIDER_VAR)) return;
  throw new PlatformError('invalid_params', `Cannot restore single files of the database server "${name}"`, {
    hint: 'Leave out --path',
  });
}

function list(request: ApiRequest): Reply<readonly CopyResource[]> {
  const [view, present] = [request.view(), presentOf(request)];
  return ok(visibleCopies(view, present, request.caller).map((copy) => copyResource(view, present, copy)));
}

async function running(request: ApiRequest): Promise<Reply<readonly RunningBackupResource[]>> {
  const shown = (await request.api.backups.running()).flatMap((backup) => {
    const schedule = request.view().backups.schedules.get(backup.schedule);
    return schedule !== undefined && seesBackupsOf(request, schedule)
      ? runningBackupResource(request.view(), schedule, backup)
      : [];
  });
  return ok(shown);
}

async function runningRestores(request: ApiRequest): Promise<Reply<readonly RunningRestoreResource[]>> {
  const shown = (await request.api.volumes.runningRestores()).flatMap((restore) => {
    const owned = ownedVolumes(request.view()).find(({ volume }) => volume.id === restore.volume);
    if (owned === undefined || !mayView(request.caller, owned.app)) return [];
    return {
      app: appRef(owned.app),
      volume: { id: owned.volume.id, name: owned.volume.name },
      backup: restore.backup,
      done_bytes: restore.doneBytes,
      total_bytes: restore.totalBytes,
      seconds_left: restore.secondsLeft,
    };
  });
  return ok(shown);
}

function originOf(view: View, { id, kind, subject }: DataCopy): NonNullable<Restore['into']> {
  if (subject.type === 'cluster')
    throw new PlatformError(
      'invalid_params',
      'This is a backup of the whole cluster. Name the volume to restore in "into"',
    );
  if (kind === 'trash')
    throw new PlatformError(
      'invalid_params',
      'This add-on was destroyed. Name the database to overwrite in "into"',
      {
        hint: `To create it again, run \`kith backups:restore ${id}\``,
      },
    );
  const { app } = subject;
  if (subject.type === 'volume') return { app, name: subject.name };
  return { app, name: lastHeir(subject.addon, view.apps.get(app)?.addons ?? new Set()) };
}
