import {
  appRestoreResource,
  findEntry,
  trashedAppResource,
  visibleRestores,
  visibleTrash,
  whyNotRestorable,
  type AppRestoreResource,
  type TrashedAppResource,
} from '../../../src/api/data/app-trash.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { appTrashEndpoints } from '../../../src/api/endpoints/app-trash.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { ADDON_OPTIONS_KEY } from '../../../src/ledger/addons/addon-types.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { heirId } from '../../../src/ledger/apps/trash/heirs.ts';
import type { ReturningApp } from '../../../src/ledger/apps/trash/trash-types.ts';
import type { TrashEntry } from '../../../src/ledger/apps/trash/trashed-apps.ts';
import { MARKER_VAR } from '../../../src/lib/settings/compose-marker.ts';
import { jsonOrNull } from '../../../src/lib/text/json-or-null.ts';
import { ok, type ApiRequest } from '../api.ts';
import { route } from '../router.ts';
import { mustNotTakeName, mustServeNobody } from './apps.ts';
import { backupsInReach, pointDumps } from '../../../src/ledger/reach.ts';
import { recordDeletion } from '../../lib/record-deletion.ts';

export const appTrashRoutes = [
  route(appTrashEndpoints.list, (request) => ok(list(request))),
  route(appTrashEndpoints.destroy, async (request, body) => ok(await destroy(request, body))),
  route(appTrashEndpoints.restore, async (request, { name }) => ok(await restore(request, name ?? null))),
  route(appTrashEndpoints.progress, async (request) => ok(await progress(request, request.param('id')))),
  route(appTrashEndpoints.purge, async (request) => ok(await purge(request))),
];

function trashOf(request: ApiRequest): readonly TrashEntry[] {
  return visibleTrash(request.view(), request.caller, Date.now());
}

function list(request: ApiRequest): readonly TrashedAppResource[] {
  return trashOf(request).map((entry) => trashedAppResource(request.view(), request.caller, entry));
}

async function destroy(
  request: ApiRequest,
  body: BodyOf<typeof appTrashEndpoints.destroy>,
): Promise<readonly TrashedAppResource[]> {
  const apps = [...new Set(body.apps.map((name) => request.appNamed(name, 'manage')))];
  for (const app of apps) mustServeNobody(request, app);
  await request.command({ type: 'project.destroy', name: body.project, apps: apps.map(({ id }) => id) });
  return list(request).filter(({ id }) => id === apps[0]?.id);
}

async function restore(request: ApiRequest, newName: string | null): Promise<AppRestoreResource> {
  const { localPeer } = request.api;
  const asked = request.param('id');
  const entry = findEntry(trashOf(request), asked);
  const repeated = repeatedRestore(request, newName, entry);
  if (repeated !== null) return progress(request, repeated);
  if (entry === undefined) throw notInTrash(asked);
  const refusal = whyNotRestorable(request.view(), request.caller, entry);
  if (refusal !== null)
    throw new PlatformError('forbidden', `You cannot restore "${entry.name}": ${refusal}.`, {
      hint: `Ask an admin to run \`kith apps:restore ${entry.name}\``,
    });
  const name = newName ?? entry.name;
  const apps = entry.apps.map((app) => returning(localPeer, entry, app, name));
  for (const each of apps) mustNotTakeName(request, each.name);
  const options = entry.apps
    .flatMap(({ addons }) => [...addons.values()])
    .map(({ id, options: sealed }) => {
      const text = localPeer.open(id, ADDON_OPTIONS_KEY, sealed);
      return [heirId(id), localPeer.seal(heirId(id), ADDON_OPTIONS_KEY, text)] as const;
    });
  await request.command({
    type: 'app.restore',
    entry: { id: entry.id, name: entry.name },
    apps,
    ...(entry.isProject && name !== entry.name && { project: name }),
    options: Object.fromEntries(options),
  });
  return progress(request, entry.id);
}

/** The id of the restore that this request repeats. A repeat must not bring back an older app of the same name. */
function repeatedRestore(request: ApiRequest, newName: string | null, trashed?: TrashEntry): string | null {
  const sameName = visibleRestores(request.view(), request.caller).filter(({ name, apps }) =>
    apps.some((app) => [app.name, app.group?.name].includes(newName ?? name)),
  );
  const found = findEntry(sameName, request.param('id'));
  if (found === undefined || trashed === undefined) return found?.id ?? null;
  // Other services of the same project may still be in the trash.
  const isInItsPlace = trashed.apps.some(({ name }) => found.apps.some((app) => app.name === name));
  return found.at >= trashed.destroyedAt && (isInItsPlace || newName !== null) ? found.id : null;
}

/** A project's name is part of its services' names and markers. */
function returning(localPeer: LocalPeer, entry: TrashEntry, app: App, name: string): ReturningApp {
  if (!entry.isProject) return { app: app.id, name };
  if (name === entry.name) return { app: app.id, name: app.name };
  const suffix = `${app.name}-`.startsWith(`${entry.name}-`)
    ? app.name.slice(entry.name.length)
    : `-${app.name}`;
  const renamed = { app: app.id, name: name + suffix };
  const sealed = app.config.get(MARKER_VAR)?.value;
  const marker = sealed && jsonOrNull(localPeer.open(app.id, MARKER_VAR, sealed));
  if (typeof marker !== 'object' || marker === null) return renamed;
  return {
    ...renamed,
    marker: localPeer.seal(app.id, MARKER_VAR, JSON.stringify({ ...marker, project: name })),
  };
}

async function progress(request: ApiRequest, asked: string): Promise<AppRestoreResource> {
  const found = findEntry(visibleRestores(request.view(), request.caller), asked);
  if (found === undefined) throw notFound('app', "Couldn't find that restored app.");
  const [view, { localPeer, volumes }] = [request.view(), request.api];
  const returned = found.apps.flatMap((app) =>
    [...app.volumes.values()]
      .filter(({ ready, hold }) => ready && hold === null)
      .map(({ id }) => ({ app: app.id, volume: id })),
  );
  // A silent host may well have the files.
  const answers = await Promise.all(returned.map((ref) => volumes.hasFiles(ref).catch(() => true)));
  const missing = returned.filter((_, at) => answers[at] === false).map(({ volume }) => volume);
  return appRestoreResource(view, localPeer.peers(), found, missing);
}

async function purge(request: ApiRequest): Promise<TrashedAppResource> {
  const entry = findEntry(trashOf(request), request.param('id'));
  if (entry === undefined) throw notInTrash(request.param('id'));
  const resource = trashedAppResource(request.view(), request.caller, entry);
  const blobs = entry.apps.flatMap((app) => [
    ...backupsInReach(app).map(({ archive }) => archive),
    ...pointDumps(app),
    ...[...app.addons.values()].flatMap(({ dump }) => dump?.stored?.archive ?? []),
  ]);
  const written = request.command({ type: 'app.purge', apps: entry.apps.map(({ id }) => id) });
  await recordDeletion(request.api, written, blobs);
  return resource;
}

function notInTrash(asked: string): PlatformError {
  return notFound(
    'app',
    `Couldn't find "${asked}" in the trash.`,
    'Destroyed apps are kept for a week. List them with `kith apps:restore`',
  );
}
