import { Readable } from 'node:stream';
import { PlatformError } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { AppId, ReleaseId } from '../../../src/ids.ts';
import type { CommandOf } from '../../../src/ledger/command.ts';
import { releasedAgain } from '../../../src/ledger/releases/latest-push.ts';
import { isInReach, uploadsInReach } from '../../../src/ledger/reach.ts';
import { mustFindRelease, mustFindSlug, releaseResource } from '../../../src/api/deploys/release.ts';
import type { ReleaseResource } from '../../../src/api/deploys/release.ts';
import { releasesFor } from '../../../src/api/deploys/history-pages.ts';
import { parseRange } from '../../../src/api/range.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { releaseEndpoints } from '../../../src/api/endpoints/releases.ts';
import type { Release } from '../../../src/ledger/releases/release-types.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { reasonOf } from '../open-streams.ts';
import { outputSecret, readOutputSecret } from '../output-secret.ts';
import { streamOutput } from '../output-stream.ts';
import { route } from '../router.ts';
import { keepMounts } from './keep-mounts.ts';
import { madeRelease } from './results.ts';
import { outputPermission } from '../server-output.ts';

export const releaseRoutes = [
  route(releaseEndpoints.list, list),
  route(releaseEndpoints.create, create),
  route(releaseEndpoints.info, (request) => {
    const app = request.app();
    return ok(presentRelease(request, app, mustFindRelease(app, request.param('release'))));
  }),
  route(releaseEndpoints.output, output),
  route(releaseEndpoints.lastLines, async (request) => {
    const app = request.app();
    if (outputPermission(request.view(), request.caller, app) === null) return ok({ dyno: null, lines: [] });
    return ok(
      await request.api.releases.lastLines(app.id, mustFindRelease(app, request.param('release')).id),
    );
  }),
];

function list(request: ApiRequest): Reply<readonly ReleaseResource[]> {
  const app = request.app();
  const fields = ['version', 'id', 'created_at'];
  const range = parseRange(request.message.headers.range, fields);
  const releases = releasesFor(app, range).map((release) => presentRelease(request, app, release));
  return request.list(releases, fields);
}

async function create(
  request: ApiRequest,
  params: BodyOf<typeof releaseEndpoints.create>,
): Promise<Reply<ReleaseResource>> {
  const command = commandOf(request.app(), params);
  const target = 'to' in command ? request.app().releases.get(command.to) : undefined;
  await keepMounts(
    request.api,
    request.app(),
    'slug' in command ? command.slug : target?.slug,
    target?.config,
  );
  const ops = await request.command(command);
  const app = request.app();
  return created(presentRelease(request, app, madeRelease(app, ops)));
}

/** Streams the release command's output. As on Heroku, no token is required: the URL itself is the secret. */
async function output(request: ApiRequest): Promise<null> {
  const { api } = request;
  const release = request
    .view()
    .apps.get(request.param('app') as AppId)
    ?.releases.get(request.param('release') as ReleaseId);
  const asked = { app: request.param('app') as AppId, permission: 'view' } as const;
  const secret = request.param('secret');
  const grant = release === undefined ? null : readOutputSecret(request.view(), release.id, secret, asked);
  if (
    release === undefined ||
    grant === null ||
    (release.attempts.length === 0 && release.settled === null)
  ) {
    throw new PlatformError('not_found', 'The release command has not been started yet.', {
      resource: 'release',
      hint:
        grant !== null ? 'Try again in a moment' : 'Request the release again to get its current output URL',
    });
  }
  using watch = api.openStreams.watch(grant);
  if (watch.signal.aborted) throw reasonOf(watch.signal);
  const stream = Readable.from(
    api.releases.output(request.param('app') as AppId, release.id, request.signal()),
  );
  await streamOutput(request, stream, watch.signal);
  return null;
}

export function presentRelease(request: ApiRequest, app: App, release: Release): ReleaseResource {
  const path = `${request.baseUrl}/apps/${app.id}/releases/${release.id}/output`;
  const grant = request.grant('view', app.id);
  return releaseResource(app, release, () => `${path}/${outputSecret(release.id, grant)}`);
}

/** `release` requests a rollback. `slug` releases one of the app's slugs, which is how clients retry a release. */
function commandOf(
  app: App,
  params: BodyOf<typeof releaseEndpoints.create>,
): CommandOf<'release.rollback' | 'release.deploy'> {
  if (params.release !== undefined) {
    return { type: 'release.rollback', app: app.id, to: mustFindRelease(app, params.release).id };
  }
  if (params.slug === undefined) {
    throw new PlatformError('invalid_params', 'Invalid parameters: "release" or "slug" is required', {
      hint: 'Pass `release` to roll back, or `slug` to release a slug',
    });
  }
  const slug = mustFindSlug(app, params.slug);
  if (!isInReach(app, slug) && !uploadsInReach(app).some(({ id }) => id === slug.id)) {
    throw new PlatformError(
      'invalid_params',
      `Cannot release the slug "${params.slug}" of "${app.name}": it is no longer stored`,
      { hint: 'Only recent slugs are kept. Build or upload it again' },
    );
  }
  const description = params.description ?? `Deployed ${(slug.commit ?? slug.id).slice(0, 8)}`;
  return {
    type: 'release.deploy',
    app: app.id,
    slug: releasedAgain(app, slug),
    description,
    ...(params.force === true && { isForced: true }),
  };
}
