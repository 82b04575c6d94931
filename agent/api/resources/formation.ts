import assert from 'node:assert/strict';
import type { ProcessType } from '../../../src/ids.ts';
import type { App, Pin } from '../../../src/ledger/apps/app-types.ts';
import {
  formationResource,
  type FormationResource,
  mustFindProcessType,
  processTypes,
  quantityUpdate,
} from '../../../src/api/dynos/formation.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { formationEndpoints } from '../../../src/api/endpoints/formation.ts';
import { ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { releasePushed } from '../registry/release-pushed.ts';
import { route } from '../router.ts';
import { placementRules } from '../../../src/api/dynos/placement-rules.ts';
import { mustRunImageOn } from '../../../src/deploys/images/image-hosts.ts';
import { autosleepResource } from '../../../src/api/dynos/autosleep.ts';
import type { AutosleepResource } from '../../../src/api/dynos/autosleep.ts';
import { canaryResource } from '../../../src/api/deploys/traffic.ts';
import { afterWaysChanged } from './privileges.ts';
import { peerNamed } from './backup-schedules.ts';
import { formationAsGiven, givenSize, sizeKey } from '../../../src/api/as-given.ts';
import { dynoSizeResource } from '../../../src/api/dynos/dyno-sizes.ts';
import { DYNO_SIZES } from '../../../src/dyno-sizes.ts';
import { quantityOf } from '../../../src/ledger/apps/placement-rules.ts';
import { currentRelease } from '../../../src/ledger/releases/current-release.ts';
import { runsWithoutItsJobs } from '../../../src/ledger/jobs/jobs-of.ts';
import { declaredVolumes } from '../../../src/ledger/volumes/declared-volume.ts';
import { heldRelease } from '../../../src/ledger/outcomes/fallback.ts';
import { idleSize } from '../../../src/api/idle-settings.ts';
import { mustStrandNoFiles } from '../../../src/outcomes/declared-files.ts';

export const formationRoutes = [
  route(formationEndpoints.list, list),
  route(formationEndpoints.updateAll, async (request, { updates, action }) =>
    ok(
      await change(
        request,
        updates.map((update) => withSize(request, update)),
        action,
      ),
    ),
  ),
  route(formationEndpoints.info, (request) => {
    const app = request.app();
    return ok(show(request, app, mustFindProcessType(app, request.param('type'))));
  }),
  route(formationEndpoints.update, async (request, update) => {
    const [changed] = await change(request, [withSize(request, { ...update, type: request.param('type') })]);
    assert(changed !== undefined);
    return ok(changed);
  }),
  route(formationEndpoints.autosleep, showAutosleep),
  route(formationEndpoints.setAutosleep, async (request, { setting }) => {
    const after = typeof setting === 'number' ? Math.round(setting * 60) : setting;
    await request.command({ type: 'formation.autosleep', app: request.app().id, after });
    return showAutosleep(request);
  }),
  route(formationEndpoints.singleton, (request, { enabled }) =>
    setRule(request, { type: 'formation.singleton', on: enabled }),
  ),
  route(formationEndpoints.pin, pin),
  route(formationEndpoints.unpin, (request) => setRule(request, { type: 'formation.pin', pin: null })),
];

type Update = BodyOf<typeof formationEndpoints.update> & { readonly type: string };

type Rule =
  | { readonly type: 'formation.singleton'; readonly on: boolean }
  | { readonly type: 'formation.pin'; readonly pin: Pin | null };

function show(request: ApiRequest, app: App, type: ProcessType): FormationResource {
  const canary = type === 'web' ? canaryResource(app) : null;
  return {
    ...formationAsGiven(formationResource(app, type), request.given(app)),
    ...placementRules(request.view(), app, type),
    ...(canary === null ? {} : { canary }),
  };
}

function showAutosleep(request: ApiRequest): Reply<AutosleepResource> {
  return ok(autosleepResource(request.app(), request.peers()));
}

function list(request: ApiRequest): Reply<readonly FormationResource[]> {
  const app = request.app();
  return request.list(
    processTypes(app).map((type) => show(request, app, type)),
    ['type', 'id'],
  );
}

/** Releases the images in `asked`, and then scales. An image may introduce its process type. */
async function change(
  request: ApiRequest,
  asked: readonly Update[],
  action?: 'stop' | 'start',
): Promise<readonly FormationResource[]> {
  const app = request.app();
  if (asked.some(scales) || action !== undefined) request.mustBeAllowed('operate', app);
  const updates = asked.map((update) =>
    typeof update.docker_image === 'string'
      ? update
      : { ...update, type: mustFindProcessType(app, update.type) },
  );
  const images = updates.flatMap(({ type, docker_image }) =>
    docker_image === undefined ? [] : { type, docker_image },
  );
  if (images.length > 0) {
    request.mustBeAllowed('deploy', app);
    // The ledger takes one write per request id. Releasing the same images twice changes nothing.
    await releasePushed(
      request,
      images,
      updates.some(scales) ? { ...request.context, request: null } : request.context,
    );
  }
  // In this order, no job runs while the app is stopped, even if the request is interrupted.
  if (action === 'stop') await pauseJobs(request, true);
  if (updates.some(scales)) await scale(request, app, updates.filter(scales));
  if (action === 'start') await pauseJobs(request, false);
  return updates.map(({ type, size }, at) => {
    const warnings = [
      ...(at === 0 ? pausedJobsWarning(request.app()) : []),
      ...(size === undefined ? [] : idleSize(request.app(), type as ProcessType)),
      ...heldBackWarning(request, app, type as ProcessType),
      ...sharingWarnings(app, request.app(), type as ProcessType),
    ];
    return { ...show(request, request.app(), type as ProcessType), ...(warnings.length > 0 && { warnings }) };
  });
}

/** The request's id belongs to its scaling. A repeated pause changes nothing. */
async function pauseJobs(request: ApiRequest, isPaused: boolean): Promise<void> {
  const command = { type: 'job.pause', app: request.app().id, isPaused, byStop: true } as const;
  await request.api.localPeer.command(command, { ...request.context, request: null });
}

function pausedJobsWarning(app: App): readonly string[] {
  if (!runsWithoutItsJobs(app)) return [];
  return [
    `The jobs of ${app.name} are still paused, because the app was stopped\n` +
      `To resume them, run \`kith schedule:resume -a ${app.name}\``,
  ];
}

/** @param before the app before it was scaled */
function heldBackWarning(request: ApiRequest, before: App, type: ProcessType): readonly string[] {
  const [held, serving] = [heldRelease(before), currentRelease(before)];
  const isStopped = quantityOf(before, type) > 0 && quantityOf(request.app(), type) === 0;
  if (!held || !serving || !isStopped) return [];
  return [
    `${held.label} is held back, but ${type} will come back with that release when you scale it up\n` +
      `To keep the code of ${serving.label}, roll back first: kith rollback -a ${before.name}`,
  ];
}

/** Nobody has mounted these volumes, so the user may expect separate dynos on several hosts. */
function sharingWarnings(before: App, app: App, type: ProcessType): readonly string[] {
  if (quantityOf(before, type) > 1 || quantityOf(app, type) <= 1) return [];
  return declaredVolumes(app, type).map(
    ({ name }) =>
      `All ${type} dynos share the volume "${name}" for the image's VOLUME, and run on its host\n` +
      `If they need not keep those files: kith volumes:unmount ${name} -a ${app.name}`,
  );
}

function withSize(request: ApiRequest, update: Update): Update {
  const { id, name } = update.dyno_size ?? {};
  const size = update.size ?? name ?? DYNO_SIZES.map(dynoSizeResource).find((each) => each.id === id)?.name;
  if (size === undefined && id != null) request.warn('"dyno_size" has no effect: no dyno size has that id.');
  return { ...update, size };
}

function scales({ quantity, size }: Update): boolean {
  return quantity !== undefined || size !== undefined;
}

async function scale(request: ApiRequest, app: App, updates: readonly Update[]): Promise<void> {
  const changes = updates.map(({ type, quantity, size }) => ({
    type,
    ...quantityUpdate(quantity),
    ...(size === undefined ? {} : { size }),
  }));
  await request.command({ type: 'formation.scale', app: app.id, updates: changes });
  const sizes = updates.flatMap(({ type, size }) =>
    size === undefined ? [] : [[sizeKey(type), givenSize(size)] as const],
  );
  await request.keepGiven(app.id, Object.fromEntries(sizes));
}

function pin(
  request: ApiRequest,
  { peer: name, devices = [] }: BodyOf<typeof formationEndpoints.pin>,
): Promise<Reply<FormationResource>> {
  if (devices.length > 0) {
    request.mustBeAdmin();
  }
  const peer = peerNamed(request, name);
  mustRunImageOn(request.app(), request.peers(), peer, 'pin the dynos');
  const pinned = { app: request.app(), type: mustFindProcessType(request.app(), request.param('type')) };
  const what = `Cannot pin ${pinned.type} of "${pinned.app.name}"`;
  mustStrandNoFiles(request.view(), request.peers(), pinned, peer, what);
  return setRule(request, { type: 'formation.pin', pin: { peer, devices: [...new Set(devices)].sort() } });
}

async function setRule(request: ApiRequest, rule: Rule): Promise<Reply<FormationResource>> {
  const app = request.app();
  const process = mustFindProcessType(app, request.param('type'));
  const before = request.view();
  await request.command({ ...rule, app: app.id, process });
  const warnings = await afterWaysChanged(request, before, app, process);
  return ok({ ...show(request, request.app(), process), ...warnings });
}
