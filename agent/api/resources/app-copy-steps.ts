import { mustHaveRole } from '../../../src/api/access.ts';
import { findApp, type AppResource } from '../../../src/api/app.ts';
import { mustFindVolume, mustNotBeLost, type Warned } from '../../../src/api/data/volume.ts';
import type { ReleaseResource } from '../../../src/api/deploys/release.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AddonId, AppId } from '../../../src/ids.ts';
import { OWN_DUMP } from '../../../src/interfaces/addon-provider.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { FORMAT_WITH_COPIES } from '../../../src/ledger/apps/isolation.ts';
import { currentRelease, currentSlug } from '../../../src/ledger/releases/current-release.ts';
import { releasedAgain } from '../../../src/ledger/releases/latest-push.ts';
import { onTodaysStack } from '../../../src/ledger/releases/slug-stack.ts';
import { isKithServer } from '../../../src/lib/databases/servers.ts';
import { mustHaveFormat } from '../../../src/upgraded.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { ownAddon } from './addon-data.ts';
import { mustAddon } from './addons.ts';
import { mustNotTakeName, presentApp } from './apps.ts';
import { presentRelease } from './releases.ts';
import { createdApp, madeRelease } from './results.ts';

export async function createCopy(request: ApiRequest, name: string): Promise<Reply<AppResource>> {
  const original = request.app();
  mustHaveRole(request.view(), request.caller, 'member');
  mustHaveFormat(request.view(), FORMAT_WITH_COPIES, 'copy an app');
  if (isKithServer(original))
    throw new PlatformError('invalid_params', `Cannot copy "${original.name}": it is a server of add-ons`, {
      hint: 'Copy the apps that use it',
    });
  const earlier = findApp(request.view(), name);
  if (earlier?.copy?.of === original.id && request.isAllowed('manage', earlier))
    return created(presentApp(request, earlier));
  mustNotTakeName(request, name);
  const app = request.freshId('app') as AppId;
  const ops = await request.command({
    type: 'app.create',
    app,
    name,
    fallbackName: name,
    copyOf: original.id,
    ...(original.stack !== null && { stack: original.stack }),
    ...(original.hasNamedStack && { namesStack: true }),
  });
  return created(presentApp(request, await createdApp(request, app, ops)));
}

export async function copyRelease(
  request: ApiRequest,
  runsCommand: boolean,
): Promise<Reply<ReleaseResource>> {
  const { app, of } = unfinishedCopy(request);
  const original = request.appNamed(of, 'deploy');
  const whole = currentSlug(original);
  if (whole === null) throw new PlatformError('conflict', `"${original.name}" has no release with code`);
  const { upload: _upload, ...slug } = onTodaysStack(
    request.view(),
    original,
    releasedAgain(original, whole),
  );
  const ops = await request.command({
    type: 'release.deploy',
    app: app.id,
    slug,
    description: `Copy ${original.name} ${currentRelease(original)?.label ?? ''}`,
    ...(!runsCommand && { skipsCommand: true }),
  });
  return ok(presentRelease(request, request.app(), madeRelease(request.app(), ops)));
}

/** Takes the files of one instant. The original's dynos go on meanwhile. */
export async function copyVolume(
  request: ApiRequest,
  from: { readonly app: string; readonly volume: string },
): Promise<Reply<Warned>> {
  const { api } = request;
  const { app } = unfinishedCopy(request);
  const target = mustFindVolume(app, request.param('volume'));
  const owner = request.appNamed(from.app, 'operate');
  const source = mustFindVolume(owner, from.volume);
  mustNotBeLost(request.view(), owner, source);
  const { archive } = await api.volumes.backup({ app: owner.id, volume: source.id }, undefined, true);
  try {
    // Another run may have finished meanwhile.
    unfinishedCopy(request);
    const upload = { kind: 'upload', blob: archive, peer: api.localPeer.self } as const;
    await api.backups.restoreVolume(upload, { app: app.id, volume: target.id }, null);
  } finally {
    await api.volumes.drop(archive);
  }
  return ok({});
}

export async function copyAddon(request: ApiRequest, from: string): Promise<Reply<Warned>> {
  const { addons, openStreams } = request.api;
  const { app } = unfinishedCopy(request);
  const target = ownAddon(request, 'operate');
  const source = ownAddon(request, 'deploy', mustAddon(request, from as AddonId));
  if (target.app !== app.id || target.service !== source.service || target.id === source.id)
    throw new PlatformError(
      'invalid_params',
      `Cannot fill "${target.name}" from "${source.name}": it is not another ${source.service} of "${app.name}"`,
    );
  using watch = openStreams.watch(request.grant('deploy', source.app));
  const signal = request.signal(watch.signal);
  const warnings = await addons.restore(target, await addons.dump(source, signal), signal, OWN_DUMP);
  return ok(warnings.length === 0 ? {} : { warnings });
}

export async function finishCopy(request: ApiRequest): Promise<Reply<AppResource>> {
  await request.command({ type: 'app.copied', app: request.app().id });
  return ok(presentApp(request, request.app()));
}

function unfinishedCopy(request: ApiRequest): { readonly app: App; readonly of: AppId } {
  const app = request.app();
  if (app.copy?.isFinished === false) return { app, of: app.copy.of };
  throw new PlatformError('conflict', `"${app.name}" is not an unfinished copy. Nothing was changed`, {
    hint: 'Copy to another name',
  });
}
