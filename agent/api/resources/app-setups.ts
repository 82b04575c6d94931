import { mustBeOpenToAll } from '../../../src/deploys/builds/buildpack-choice.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { AppId, BlobId, SetupId } from '../../../src/ids.ts';
import { readAppJson } from '../../../src/deploys/builds/app-json.ts';
import { parseRepositoryPath } from '../../../src/deploys/builds/layout/paths.ts';
import { NO_LAYOUT } from '../../../src/ledger/apps/layout.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from '../../../src/ledger/format.ts';
import type { ConsentKind } from '../../../src/ledger/pipelines/setup-types.ts';
import { mustHaveFormat } from '../../../src/upgraded.ts';
import type { ReviewOf } from '../../../src/ledger/pipelines/pipeline-types.ts';
import { mayView } from '../../../src/api/access.ts';
import { appSetupResource, mustFindSetup } from '../../../src/api/pipelines/app-setup.ts';
import type { AppSetupResource, SetUp } from '../../../src/api/pipelines/app-setup.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { appSetupEndpoints } from '../../../src/api/endpoints/app-setups.ts';
import { isSetupStack, STACK_NAMES } from '../../../src/stacks.ts';
import { BUILDPACK_SECRET_KEY, sealUrls } from '../../../src/lib/names/secret-url.ts';
import { accepted, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import { firstStack } from '../choose-stack.ts';
import type { Reply } from '../reply.ts';
import { streamOutput } from '../output-stream.ts';
import { route } from '../router.ts';
import { freshAppName, givenPlace, mustNotTakeName } from './apps.ts';
import { replicate } from './slugs.ts';

export const appSetupRoutes = [
  route(appSetupEndpoints.create, create),
  route(appSetupEndpoints.info, (request) => ok(present(request, mustFind(request)))),
  route(appSetupEndpoints.output, output),
];

const REPLICATE_MS = 60_000;

async function create(
  request: ApiRequest,
  body: BodyOf<typeof appSetupEndpoints.create>,
): Promise<Reply<AppSetupResource>> {
  const stack = body.app?.stack ?? null;
  if (stack !== null && !isSetupStack(stack)) {
    throw new PlatformError('invalid_params', `Cannot create an app on the stack "${stack}"`, {
      hint: `Available stacks: ${STACK_NAMES}`,
    });
  }
  const buildpacks = body.overrides?.buildpacks ?? null;
  if (buildpacks !== null && request.caller.role !== 'admin') mustBeOpenToAll(buildpacks, []);
  const made = await startSetup(request, {
    source: body.source_blob,
    name: body.app?.name ?? null,
    stack,
    env: body.overrides?.env ?? {},
    buildpacks,
    review: null,
    allow: body.kith?.allow ?? [],
    folder: body.kith?.folder ?? null,
  });
  await request.keepGiven(made.app.id, givenPlace(request, body.app?.region, stack));
  return accepted(present(request, made));
}

/** Stores the archive and records the setup in the ledger. One peer then performs it as a duty. */
export async function startSetup(
  request: ApiRequest,
  asked: {
    readonly source: BodyOf<typeof appSetupEndpoints.create>['source_blob'];
    readonly name: string | null;
    /** Overrides the stack in app.json. */
    readonly stack?: string | null;
    readonly env: Readonly<Record<string, string>>;
    readonly buildpacks: readonly string[] | null;
    readonly review: ReviewOf | null;
    readonly allow?: readonly ConsentKind[];
    readonly folder?: string | null;
  },
): Promise<SetUp> {
  const { api } = request;
  if (asked.name !== null) mustNotTakeName(request, asked.name);
  const app = request.freshId('app') as AppId;
  const setup = request.freshId('app-setup') as SetupId;
  const fallbackName = freshAppName();
  const stack = firstStack(request, asked.name ?? fallbackName, asked.stack ?? null);
  const source = await api.sources.keep(asked.source.url, asked.source.checksum ?? null);
  // Another peer can then take over the setup.
  await replicate(api, source, AbortSignal.timeout(REPLICATE_MS));
  const env = Object.entries(asked.env).map(
    ([key, value]) => [key, api.localPeer.seal(app, key, value)] as const,
  );
  const { name, review } = asked;
  const buildpacks =
    asked.buildpacks &&
    sealUrls(asked.buildpacks, [], (secret) => api.localPeer.seal(app, BUILDPACK_SECRET_KEY, secret));
  const version = asked.source.version ?? null;
  const build = request.freshId('build');
  const { allow = [], folder = null } = asked;
  const hasRights = review === null && request.view().format >= FORMAT_WITH_SAFE_DEFAULTS;
  try {
    if (folder !== null || (await isBeyondCluster(request, source)))
      mustHaveFormat(
        request.view(),
        FORMAT_WITH_SAFE_DEFAULTS,
        'apply the key "kith" of app.json to a new app',
      );
    await request.command({
      type: 'setup.create',
      app,
      name,
      fallbackName,
      ...stack,
      ...(folder !== null && {
        layout: { ...NO_LAYOUT, folder: parseRepositoryPath('folder', folder) || null },
      }),
      setup: {
        setup,
        build,
        source,
        version,
        env: Object.fromEntries(env),
        buildpacks,
        review,
        ...(hasRights && { rights: { scopes: request.caller.scopes, allow } }),
      },
    });
  } catch (error) {
    // Remove the archive only after a definite rejection, such as a taken name. A timed-out write may yet succeed.
    if (error instanceof PlatformError && error.status < 500) await api.sources.drop(source);
    throw error;
  }
  return mustFindSetup(request.view(), setup, 'app_setup');
}

/** An older agent could get the setup. It would ignore the key `kith`, and so start the app without its login. */
async function isBeyondCluster(request: ApiRequest, source: BlobId): Promise<boolean> {
  if (request.view().format >= FORMAT_WITH_SAFE_DEFAULTS) return false;
  const { readManifest } = await import('../../../outside/read-manifest.ts');
  const text = await readManifest(request.api.blobs.path(source), request.signal());
  return text !== null && readAppJson(text).appJson?.kith !== undefined;
}

async function output(request: ApiRequest): Promise<null> {
  const { api } = request;
  const { setup, app } = mustFind(request);
  using watch = api.openStreams.watch(request.grant('view', app.id));
  const found = await api.clusterBuilds.read(setup.build, request.signal());
  if (found === null) {
    throw notFound('build', 'The build for this app setup has not started yet.', 'Try again in a moment');
  }
  await streamOutput(request, found, watch.signal);
  return null;
}

function mustFind(request: ApiRequest): SetUp {
  const found = mustFindSetup(request.view(), request.param('setup'), 'app_setup');
  // The requester owns the app until it is transferred, even if a failed setup has destroyed it.
  if (mayView(request.caller, found.app)) return found;
  throw new PlatformError('forbidden', `You do not have access to the app ${found.app.name}.`, {
    resource: 'app',
  });
}

export function present({ api, baseUrl }: ApiRequest, made: SetUp): AppSetupResource {
  const output = `${baseUrl}/app-setups/${made.setup.setup}/output`;
  return appSetupResource(made, { output, web: api.webUrl(made.app) });
}
