import { PlatformError } from '../../../src/errors.ts';
import { ADDON_OPTIONS_KEY, type Addon } from '../../../src/ledger/addons/addon-types.ts';
import { liveAddons, takenNames } from '../../../src/ledger/addons/attachments.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { mayView } from '../../../src/api/access.ts';
import { mustFindTrashed, trashedAddonResource, trashedAddons } from '../../../src/api/addons/addon-trash.ts';
import type { TrashedAddonResource } from '../../../src/api/addons/addon-trash.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { addonTrashEndpoints } from '../../../src/api/endpoints/addon-trash.ts';
import { ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { make, nameIn } from './addons.ts';
import { unsuitableCopy } from '../../../src/api/data/copy.ts';
import type { AddonResource } from '../../../src/api/addons/addon.ts';
import { findCopy } from './read-access.ts';
import { recordDeletion } from '../../lib/record-deletion.ts';

export const addonTrashRoutes = [
  route(addonTrashEndpoints.list, (request) =>
    ok(visible(request).map((addon) => trashedAddonResource(request.view(), addon))),
  ),
  route(addonTrashEndpoints.restore, restore),
  route(addonTrashEndpoints.discard, discard),
];

/** Creates an add-on with the destroyed one's settings. It becomes ready once the data is loaded. */
async function restore(
  request: ApiRequest,
  body: BodyOf<typeof addonTrashEndpoints.restore>,
): Promise<Reply<AddonResource>> {
  const { addon, owner } = mustFind(request);
  if (addon.dump?.stored == null) {
    throw new PlatformError('conflict', `Cannot restore "${addon.name}": there is no copy of its data yet`, {
      hint: 'See `kith backups` for the reason',
    });
  }
  const app = targetOf(request, body, owner);
  const isNameFree = !liveAddons(request.view()).some(({ name }) => name === addon.name);
  const isAttachmentFree = !takenNames(app).has(addon.attachment.name);
  const { localPeer } = request.api;
  return make(request, app, {
    plan: `${addon.service}:${addon.plan}`,
    name: body.name ?? (isNameFree ? addon.name : null),
    attachment: { name: body.attachment?.name ?? (isAttachmentFree ? addon.attachment.name : null) },
    config: JSON.parse(localPeer.open(addon.id, ADDON_OPTIONS_KEY, addon.options)) as Record<string, string>,
    confirm: body.confirm ?? null,
    from: addon.id,
  });
}

/** The app to restore to. Defaults to the previous owner. */
function targetOf(request: ApiRequest, { app }: BodyOf<typeof addonTrashEndpoints.restore>, owner: App): App {
  if (app != null) return request.appNamed(nameIn(app), 'operate');
  if (!owner.destroyed) return owner;
  throw new PlatformError(
    'invalid_params',
    `The app "${owner.name}", which owned this add-on, was also destroyed`,
    {
      hint: 'Specify another app: --app APP',
    },
  );
}

async function discard(request: ApiRequest): Promise<Reply<TrashedAddonResource>> {
  const { addon } = mustFind(request);
  const resource = trashedAddonResource(request.view(), addon);
  await discardDump(request, addon);
  return ok(resource);
}

export function discardDump(request: ApiRequest, { app, id, dump }: Addon): Promise<void> {
  const written = request.command({ type: 'addon.discard', app, addon: id });
  return recordDeletion(request.api, written, dump?.stored == null ? [] : [dump.stored.archive]);
}

function visible(request: ApiRequest): readonly Addon[] {
  const { apps } = request.view();
  return trashedAddons(request.view(), Date.now()).filter((addon) => {
    const owner = apps.get(addon.app);
    return owner !== undefined && mayView(request.caller, owner);
  });
}

/** Trashed data still belongs to its app, so this requires `operate` on that app. */
function mustFind(request: ApiRequest): { readonly addon: Addon; readonly owner: App } {
  const [asked, trashed] = [request.param('addon'), visible(request)];
  const copy = trashed.some(({ name }) => name === asked) ? undefined : findCopy(request, asked);
  if (copy !== undefined && copy.kind !== 'trash')
    throw unsuitableCopy(request.view(), copy, 'It is not in the trash');
  const addon = copy?.addon ?? mustFindTrashed(trashed, asked);
  const owner = request.view().apps.get(addon.app);
  if (owner === undefined)
    throw new PlatformError('internal', `Couldn't find the app that owned "${addon.name}"`);
  request.mustBeAllowed('operate', owner);
  return { addon, owner };
}
