/* The routes that take the id of any copy. */
import { mayView } from '../../../src/api/access.ts';
import { isStuck } from '../../../src/api/addons/addon-trash.ts';
import { type BackupResource, backupResource } from '../../../src/api/data/backup.ts';
import { visiblePoints, visibleReplaced } from '../../../src/api/data/copy-access.ts';
import { copyResource, type CopyResource, ownerOfCopy, undeletableCopy } from '../../../src/api/data/copy.ts';
import { destroyedResource, otherCopyResource, stuckResource } from '../../../src/api/data/other-copy.ts';
import type { OtherCopiesResource, OtherCopyResource } from '../../../src/api/data/other-copy-types.ts';
import type { Warned } from '../../../src/api/data/volume.ts';
import { backupEndpoints } from '../../../src/api/endpoints/backups.ts';
import { imageServerEndpoints } from '../../../src/api/endpoints/image-servers.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BackupId } from '../../../src/ids.ts';
import type { Copy, PointCopy } from '../../../src/ledger/backups/copy-types.ts';
import { type ApiRequest, ok } from '../api.ts';
import { route } from '../router.ts';
import { downloadCopy, mustFindCopy, partOf, type Restore, restoreCopy } from './copies.ts';
import { findCopy, presentOf } from './read-access.ts';
import { downloadDiskCopy, restoreDiskCopy, visibleDiskCopies } from './disk-copies.ts';
import { visibleTrash } from '../../../src/api/data/app-trash.ts';
import { appsThenNewest } from '../../../src/api/data/copy-order.ts';
import { imageSql } from './image-servers.ts';
import { noteAction } from './noted-actions.ts';
import { discardDump } from './addon-trash.ts';
import { recordDeletion } from '../../lib/record-deletion.ts';

export const anyCopyRoutes = [
  route(backupEndpoints.otherCopies, async (request) => ok(await listOthers(request))),
  route(backupEndpoints.download, download),
  route(backupEndpoints.downloadCopy, download),
  route(imageServerEndpoints.backup, async (request) => {
    const [copy, { downloadSql, downloadDiskSql }] = [await mustFind(request), await imageSql()];
    if (copy.kind === 'point') throw hasParts(copy, 'kith backups');
    return copy.kind === 'disk' ? downloadDiskSql(request, copy) : downloadSql(request, copy);
  }),
  route(backupEndpoints.restore, async (request, body) => {
    const copy = await mustFind(request);
    return ok({ ...shownAsBackup(request, copy), ...(await restore(request, copy, body)) });
  }),
  route(backupEndpoints.restoreCopy, async (request, body) => {
    const copy = await mustFind(request);
    return ok({ ...shown(request, copy), ...(await restore(request, copy, body)) });
  }),
  route(backupEndpoints.destroy, async (request) => {
    const copy = await mustFind(request);
    await destroy(request, copy);
    return ok(shownAsBackup(request, copy));
  }),
];

async function listOthers(request: ApiRequest): Promise<OtherCopiesResource> {
  const { caller } = request;
  const { id } = request.query();
  const trash = visibleTrash(request.view(), caller, Date.now());
  const isApp = trash.some((entry) => entry.id.slice(0, 8) === id);
  const disks = await visibleDiskCopies(request, isApp ? undefined : id);
  const [view, present] = [request.view(), presentOf(request)];
  const addons = [...view.apps.values()].flatMap((app) =>
    mayView(caller, app) ? [...app.addons.values()] : [],
  );
  const copies = [
    ...[...visiblePoints(view, caller), ...visibleReplaced(view, caller, present.now), ...disks.copies].map(
      (copy) => otherCopyResource(view, present, copy),
    ),
    ...trash.map((entry) => destroyedResource(entry, disks.copies, present.now)),
    ...addons.filter(isStuck).map((addon) => stuckResource(view, addon)),
  ]
    .filter((copy) => id === undefined || copy.id === id)
    .sort(appsThenNewest);
  return { copies, silent_peers: disks.silent };
}

async function mustFind(request: ApiRequest): Promise<Copy> {
  const id = request.param('backup');
  return (
    findCopy(request, id) ??
    visiblePoints(request.view(), request.caller).find((copy) => copy.id === id) ??
    visibleReplaced(request.view(), request.caller, Date.now()).find((copy) => copy.id === id) ??
    (await visibleDiskCopies(request, id)).copies[0] ??
    mustFindCopy(request, id)
  );
}

async function download(request: ApiRequest): Promise<null> {
  const copy = await mustFind(request);
  if (copy.kind === 'point') throw hasParts(copy, `kith backups:download ${copy.id} -o FOLDER`);
  return copy.kind === 'disk'
    ? downloadDiskCopy(request, copy, partOf(request).path ?? '')
    : downloadCopy(request, copy);
}

async function restore(request: ApiRequest, copy: Copy, body: Restore): Promise<Warned> {
  if (copy.kind === 'point') throw hasParts(copy, `kith backups:restore ${copy.id}`);
  const warnings = await (copy.kind === 'disk'
    ? restoreDiskCopy(request, copy, body)
    : restoreCopy(request, copy, body));
  // A restore from a disk has told the timeline itself.
  if (copy.kind !== 'disk') {
    const text = `Restored ${body.path == null ? 'data' : 'one file or folder'} from backup ${copy.id}`;
    await noteAction(request, ownerOfCopy(request.view(), copy)?.id ?? null, text);
  }
  return warnings.length > 0 ? { warnings } : {};
}

async function destroy(request: ApiRequest, copy: Copy): Promise<unknown> {
  if (copy.kind === 'disk') return request.api.keptData.destroy(copy);
  if (copy.kind === 'scheduled') return request.api.backups.destroy(copy.stored);
  if (copy.kind === 'point') {
    const dumps = copy.shares.flatMap(({ point }) => point.databases.map(({ archive }) => archive));
    return recordDeletion(request.api, request.command({ type: 'point.forget', id: copy.id }), dumps);
  }
  if (copy.kind === 'trash') return discardDump(request, copy.addon);
  if (copy.kind === 'dump' && copy.point === null) {
    const { app, id: addon } = copy.addon;
    const written = request.command({ type: 'addon.replace', app, addon, copy: copy.replaced, stored: null });
    return recordDeletion(request.api, written, [copy.blob]);
  }
  if (copy.kind === 'dump')
    throw new PlatformError(
      'invalid_params',
      `Cannot delete ${copy.id} alone: restore point ${copy.point} needs it`,
      {
        hint: 'It is deleted with that point',
      },
    );
  const app = ownerOfCopy(request.view(), copy)?.id;
  if (copy.kind !== 'manual' || app === undefined) throw undeletableCopy(request.view(), copy);
  const written = request.command({
    type: 'volume.backup',
    app,
    volume: copy.volume,
    backup: copy.id as BackupId,
    kept: null,
  });
  return recordDeletion(request.api, written, [copy.blob]);
}

function hasParts({ id }: PointCopy, command: string): PlatformError {
  return new PlatformError('invalid_params', `${id} is a restore point, which has several parts`, {
    hint: `Name one of its parts, or run \`${command}\``,
  });
}

function shown(request: ApiRequest, copy: Copy): CopyResource | OtherCopyResource {
  return copy.kind === 'disk' || copy.kind === 'point' || copy.kind === 'dump'
    ? otherCopyResource(request.view(), presentOf(request), copy)
    : copyResource(request.view(), presentOf(request), copy);
}

function shownAsBackup(request: ApiRequest, copy: Copy): BackupResource | CopyResource | OtherCopyResource {
  return copy.kind === 'scheduled'
    ? backupResource(request.view(), copy.stored.schedule, copy.stored.run)
    : shown(request, copy);
}
