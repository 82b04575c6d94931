import type { AttachmentId } from '../../../src/ids.ts';
import type { Attachment } from '../../../src/ledger/addons/addon-types.ts';
import { attachmentsOf, findAddonById, freeAttachmentName } from '../../../src/ledger/addons/attachments.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { mayView } from '../../../src/api/access.ts';
import { liveApps } from '../../../src/api/app.ts';
import { attachmentResource, attachmentsIn } from '../../../src/api/addons/addon.ts';
import {
  mustFindAddon,
  mustFindAttachment,
  noAddon,
  resolveAttachments,
} from '../../../src/api/addons/find-addon.ts';
import type { AttachmentResource } from '../../../src/api/addons/addon.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { attachmentEndpoints } from '../../../src/api/endpoints/addons.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { maySee, mustBeAllowedAddon, nameIn, seenAddon, webUrl } from './addons.ts';

export const attachmentRoutes = [
  route(attachmentEndpoints.all, (request) =>
    listVisible(request, liveApps(request.view()).flatMap(foundIn)),
  ),
  route(attachmentEndpoints.list, (request) => list(request, foundIn(request.app()))),
  route(attachmentEndpoints.ofAddon, (request) =>
    listVisible(request, attachmentsOf(request.view(), seenAddon(request).id)),
  ),
  route(attachmentEndpoints.create, create),
  route(attachmentEndpoints.show, (request) => ok(shown(request, found(request, null)))),
  route(attachmentEndpoints.info, (request) => ok(shown(request, found(request, request.app())))),
  route(attachmentEndpoints.destroy, destroy),
  route(attachmentEndpoints.resolve, resolve),
];

type Found = { readonly app: App; readonly attachment: Attachment };

function foundIn(app: App): readonly Found[] {
  return attachmentsIn(app).map((attachment) => ({ app, attachment }));
}

function listVisible(request: ApiRequest, all: readonly Found[]): Reply<readonly AttachmentResource[]> {
  const visible = all.filter(({ app, attachment }) => isVisible(request, app, attachment));
  return list(request, visible);
}

function list(request: ApiRequest, all: readonly Found[]): Reply<readonly AttachmentResource[]> {
  return request.list(
    all.map((each) => shown(request, each)),
    ['name', 'id', 'created_at'],
  );
}

/** Requires `operate` on both the app that owns the add-on and the app it is attached to. */
async function create(
  request: ApiRequest,
  body: BodyOf<typeof attachmentEndpoints.create>,
): Promise<Reply<AttachmentResource>> {
  const app = request.appNamed(nameIn(body.app), 'operate');
  const addon = mustFindAddon(request.view(), app, nameIn(body.addon));
  if (!maySee(request, addon)) throw noAddon(nameIn(body.addon));
  mustBeAllowedAddon(request, 'operate', addon);
  const id = request.freshId('attachment') as AttachmentId;
  const name = body.name ?? freeAttachmentName(app, addon.prefix, addon.service, id);
  await request.command({
    type: 'attachment.add',
    app: app.id,
    attachment: id,
    addon: addon.id,
    name,
    namespace: body.namespace ?? null,
    confirm: body.confirm ?? (body.force === true ? app.name : null),
    version: addon.configVersion,
    vars: request.api.addons.sealVars(addon, app.id, [{ name }]),
  });
  return created(shown(request, mustFind(request, null, id)));
}

/** Either side may end an attachment. */
async function destroy(request: ApiRequest): Promise<Reply<AttachmentResource>> {
  const { app, attachment } = found(request, null);
  const isEviction = !request.isAllowed('operate', app);
  if (!lends(request, attachment)) request.mustBeAllowed('operate', app);
  const resource = shown(request, { app, attachment });
  await request.command({
    type: 'attachment.remove',
    app: app.id,
    attachment: attachment.id,
    ...(isEviction && { isEviction }),
  });
  return ok(resource);
}

function resolve(
  request: ApiRequest,
  body: BodyOf<typeof attachmentEndpoints.resolve>,
): Reply<readonly AttachmentResource[]> {
  const app = body.app == null ? null : request.appNamed(body.app, 'view');
  const service = body.addon_service == null ? null : nameIn(body.addon_service);
  const all = resolveAttachments(request.view(), app, body.addon_attachment).filter(
    (each) =>
      mayView(request.caller, each.app) &&
      (service === null || findAddonById(request.view(), each.attachment.addon)?.service === service),
  );
  // Throws the usual 404.
  if (all.length === 0) mustFind(request, app, body.addon_attachment);
  return ok(all.map((each) => shown(request, each)));
}

function found(request: ApiRequest, app: App | null): Found {
  return mustFind(request, app, request.param('attachment'));
}

/** Whether the caller may operate the app that owns the attached add-on. */
function lends(request: ApiRequest, { addon }: Attachment): boolean {
  const id = findAddonById(request.view(), addon)?.app;
  const owner = id === undefined ? undefined : request.view().apps.get(id);
  return owner !== undefined && request.isAllowed('operate', owner);
}

function isVisible(request: ApiRequest, app: App, attachment: Attachment): boolean {
  return mayView(request.caller, app) || lends(request, attachment);
}

function mustFind(request: ApiRequest, app: App | null, name: string): Found {
  return mustFindAttachment(request.view(), app, name, (each, attachment) =>
    isVisible(request, each, attachment),
  );
}

function shown(request: ApiRequest, { app, attachment }: Found): AttachmentResource {
  const addon = findAddonById(request.view(), attachment.addon);
  return attachmentResource(request.view(), app, attachment, addon === null ? null : webUrl(request, addon));
}
