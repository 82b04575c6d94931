import type { BodyOf } from '../../../src/api/endpoint.ts';
import { imageEndpoints } from '../../../src/api/endpoints/images.ts';
import {
  changedUpdates,
  imageResource,
  mustRunImage,
  type ImageCheckResource,
} from '../../../src/api/deploys/image.ts';
import type { ImageResource } from '../../../src/api/deploys/image.ts';
import { parseImageName, type ImageName } from '../../../src/lib/names/image-name.ts';
import { nodeArch } from '../../../src/lib/images/manifest.ts';
import type { ImageUpdates } from '../../../src/ledger/images/image-types.ts';
import { runningImage } from '../../../src/ledger/images/running-image.ts';
import type { BuildResource } from '../../../src/api/deploys/build.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { startBuild } from './builds.ts';
import { mustBeGrantable } from './privileges.ts';
import { askRegistry } from '../updates/ask-registry.ts';

export const imageRoutes = [
  route(imageEndpoints.list, list),
  route(imageEndpoints.info, (request) => ok(imageResource(request.app()))),
  route(imageEndpoints.update, update),
  route(imageEndpoints.deploy, deploy),
  route(imageEndpoints.check, check),
  route(imageEndpoints.lookUp, async ({ api, caller }, { image }) => {
    const name = parseImageName(image);
    return ok({
      archs: await askRegistry(name.host, (signal) => api.images.architectures(name, caller.user, signal)),
    });
  }),
];

function list(request: ApiRequest): Reply<readonly ImageResource[]> {
  const apps = request.visibleApps();
  return ok(apps.filter((app) => runningImage(app) !== null).map(imageResource));
}

function deploy(request: ApiRequest, body: BodyOf<typeof imageEndpoints.deploy>): Reply<BuildResource> {
  const { process_types: types, architecture, port, size, quantity } = body;
  const app = request.app();
  const name = parseImageName(body.image);
  if (body.root === true) request.mustBeAdmin();
  mustBeGrantable(request, body.privileges ?? []);
  const isAdmin = request.caller.role === 'admin' && request.caller.scopes.includes('global');
  // Only at first, so that a later deploy does not restore a permission that an admin has revoked.
  const isFirst = app.recent.slugs.every(({ slug }) => slug.format !== 'image');
  const build = request.api.images.pull({
    ...request.context,
    app,
    name,
    port,
    size,
    quantity,
    privileges: body.privileges,
    build: request.freshId('build'),
    root: body.root ?? (isAdmin && isFirst ? 'auto' : undefined),
    arch: architecture && nodeArch(architecture),
    isOneArch: architecture !== undefined && body.other_architectures !== true,
    commands:
      types &&
      Object.fromEntries(Object.entries(types).map(([type, command]) => [type, commandText(command)])),
    command: commandText(body.command),
    updates: updatesOf(request, name, body),
  });
  return startBuild(request, build);
}

async function update(
  request: ApiRequest,
  body: BodyOf<typeof imageEndpoints.update>,
): Promise<Reply<ImageResource>> {
  const app = request.app();
  const updates = updatesOf(request, parseImageName(mustRunImage(app).origin.image), body);
  await request.command({ type: 'image.updates', app: app.id, updates });
  return ok(imageResource(request.app()));
}

async function check(request: ApiRequest): Promise<Reply<ImageCheckResource>> {
  const app = request.app();
  const shown = imageResource(app);
  // Shows the same errors that automatic updates meet.
  const { user } = (shown.auto_update ? app.imageUpdates : null) ?? request.caller;
  const { isDigest, host } = parseImageName(shown.image);
  const { status, digest } = isDigest
    ? ({ status: 'pinned', digest: shown.digest } as const)
    : await askRegistry(host, (signal) => request.api.images.check(app, user, signal));
  return ok({ ...shown, status, latest: digest } satisfies ImageCheckResource);
}

function updatesOf(
  request: ApiRequest,
  name: ImageName,
  body: BodyOf<typeof imageEndpoints.update>,
): ImageUpdates | null {
  const app = request.app();
  // Only admins may run backup schedules, because each run can expire an older backup.
  if (body.back_up_first === true && app.imageUpdates?.backsUp !== true) request.mustBeAdmin();
  return changedUpdates(app, name, request.caller.user, body);
}

/** Slugs store a list of words as JSON. */
function commandText<Other>(command: string[] | Other): string | Other {
  return Array.isArray(command) ? JSON.stringify(command) : command;
}
