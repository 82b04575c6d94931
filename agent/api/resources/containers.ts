import { isDeepStrictEqual } from 'node:util';
import { containerResource, SETTING_NAMES, type ContainerFiles } from '../../../src/api/dynos/container.ts';
import type { ContainerResource } from '../../../src/api/dynos/container.ts';
import { containerEndpoints, type ContainerChange } from '../../../src/api/endpoints/containers.ts';
import { PlatformError } from '../../../src/errors.ts';
import { PROCESS_TYPE_PATTERN, type ProcessType } from '../../../src/ids.ts';
import {
  fileKey,
  type ContainerCommand,
  type ContainerFile,
} from '../../../src/ledger/containers/container-types.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { changedPrivileges, afterWaysChanged } from './privileges.ts';
import { BOOT_FALLBACK_SECONDS } from '../../../src/ledger/containers/boot-fallback.ts';
import { idleAtShutdown, idleContainerSettings } from '../../../src/api/idle-settings.ts';
import { hostCount } from '../../../src/api/survival/live-copy.ts';
import { generationOf } from '../../../src/ledger/apps/generation.ts';
import { currentSlug } from '../../../src/ledger/releases/current-release.ts';

export const containerRoutes = [
  route(containerEndpoints.list, list),
  route(containerEndpoints.info, (request) => ok(shown(request, typeOf(request)))),
  route(containerEndpoints.update, update),
  route(containerEndpoints.files, (request) => ok(openFiles(request))),
];

function list(request: ApiRequest): Reply<readonly ContainerResource[]> {
  const app = request.app();
  return ok([...app.containers.keys()].sort().map((type) => shown(request, type)));
}

function shown(request: ApiRequest, type: ProcessType, more: readonly string[] = []): ContainerResource {
  const notes = [...idleContainerSettings(request.app(), type, request.peers()), ...more];
  return { ...containerResource(request.app(), type), ...(notes.length > 0 && { notes }) };
}

async function update(request: ApiRequest, change: ContainerChange): Promise<Reply<ContainerResource>> {
  const app = request.app();
  const process = typeOf(request);
  const settings = settingsOf(change, currentSlug(app)?.format === 'image');
  const files = changedFiles(request, change);
  const root = rootOf(request, change);
  const privileges = changedPrivileges(request, app.containers.get(process)?.privileges, change.privileges);
  const before = request.view();
  await request.command({
    type: 'container.update',
    app: app.id,
    process,
    settings,
    files,
    ...root,
    ...privileges,
  });
  const warnings = await afterWaysChanged(request, before, app, process);
  return ok({
    ...shown(request, process, idleAtShutdown(change.stop_timeout ?? 0, hostCount(request.view()))),
    ...warnings,
    ...(generationOf(request.app(), process, 1) !== generationOf(app, process, 1) && { restarts: true }),
  });
}

function typeOf(request: ApiRequest): ProcessType {
  const type = request.param('type');
  if (PROCESS_TYPE_PATTERN.test(type)) return type as ProcessType;
  throw new PlatformError('invalid_params', `${JSON.stringify(type)} is not a valid process type`, {
    hint: 'Use a name such as `web`',
  });
}

function settingsOf(change: ContainerChange, isImage: boolean): ContainerCommand['settings'] {
  const fields = Object.keys(SETTING_NAMES) as (keyof typeof SETTING_NAMES)[];
  const given = fields.filter((field) => change[field] !== undefined);
  const isBootChosen = change.boot_timeout === BOOT_FALLBACK_SECONDS && change.boot_fallback !== true;
  return {
    ...Object.fromEntries(given.map((field) => [SETTING_NAMES[field], change[field]])),
    ...(change.port === null && { isPortForSlug: null }),
    ...(change.port != null && !isImage && { isPortForSlug: true }),
    ...(change.boot_timeout !== undefined && { isBootChosen: isBootChosen || null }),
  };
}

/** Anyone who deploys may repeat a permission that stands, but that never writes it again. */
function rootOf(request: ApiRequest, { root }: ContainerChange): Pick<ContainerCommand, 'mayBeRoot'> {
  if (root === undefined) return {};
  if (root !== true) return { mayBeRoot: false };
  if (request.app().containers.get(typeOf(request))?.mayBeRoot === true) return {};
  request.mustBeAdmin();
  return { mayBeRoot: true };
}

/** Compares plain content, because a file's sealed bytes differ after a key rotation. */
function changedFiles(request: ApiRequest, { files = {} }: ContainerChange): ContainerCommand['files'] {
  const before = openFiles(request);
  const changed: Record<string, ContainerFile | null> = {};
  for (const [path, file] of Object.entries(files)) {
    if (file === null) {
      changed[path] = null;
      continue;
    }
    const { content, mode = 0o444, uid = 0, gid = 0 } = file;
    if (isDeepStrictEqual(before[path], { content, mode, uid, gid })) continue;
    const sealed = request.api.localPeer.seal(request.app().id, fileKey(path), content);
    changed[path] = { content: sealed, bytes: Buffer.byteLength(content, 'base64'), mode, uid, gid };
  }
  return changed;
}

function openFiles(request: ApiRequest): ContainerFiles {
  const app = request.app();
  const files = [...(app.containers.get(typeOf(request))?.files ?? [])];
  return Object.fromEntries(
    files.map(([path, { content, mode, uid, gid }]) => [
      path,
      { content: request.api.localPeer.open(app.id, fileKey(path), content), mode, uid, gid },
    ]),
  );
}
