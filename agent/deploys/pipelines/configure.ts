import { randomBytes } from 'node:crypto';
import { readAppJson } from '../../../src/deploys/builds/app-json.ts';
import type { AppJson } from '../../../src/deploys/builds/app-json.ts';
import { mustBeOpenToAll } from '../../../src/deploys/builds/buildpack-choice.ts';
import { setupConfig } from '../../../src/deploys/builds/setup-config.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Setup } from '../../../src/ledger/pipelines/setup-types.ts';
import { stageConfigOf } from '../../../src/api/pipelines/pipeline-config.ts';
import { CONTAINER_STACK, findStack, isSetupStack, STACK_NAMES } from '../../../src/stacks.ts';
import { BUILDPACK_SECRET_KEY, sealUrls } from '../../../src/lib/names/secret-url.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { stackObstacle } from '../lib/stack-obstacle.ts';
import { SetupFailure } from './setup-failure.ts';

export type ConfigureParts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'peers' | 'command' | 'seal' | 'open'>;
  readonly blobs: Pick<Blobs, 'path'>;
};

const SECRET_BYTES = 32;

/**
 * Reads app.json from the setup's archive, which must be on this peer. Returns null if there is no app.json.
 * @throws SetupFailure if it is invalid
 */
export async function manifestOf(
  parts: ConfigureParts,
  { setup, layout }: App & { readonly setup: Setup },
  signal: AbortSignal,
): Promise<AppJson | null> {
  const { readManifest } = await import('../../../outside/read-manifest.ts');
  const text = await readManifest(parts.blobs.path(setup.source), signal, undefined, layout?.folder ?? '');
  if (text === null) return null;
  const read = readAppJson(text, setup.review === null ? null : 'review');
  if (read.errors.length === 0) return read.appJson;
  throw new SetupFailure('invalid app.json', read.errors);
}

/**
 * Sets the stack from app.json, unless the setup request chose one.
 * @throws SetupFailure if the stack is unknown, or the cluster cannot use it yet
 */
export async function setStack(
  { localPeer }: ConfigureParts,
  app: App & { readonly setup: Setup },
  { stack }: AppJson,
): Promise<void> {
  if (stack === null || app.stack !== null) return;
  if (!isSetupStack(stack)) {
    const error = `"stack": unknown stack "${stack}". Use ${STACK_NAMES} or container`;
    throw new SetupFailure('invalid app.json', [error]);
  }
  const chosen = findStack(stack);
  if (chosen === undefined) return;
  const obstacle = stackObstacle(localPeer, app.name, chosen);
  if (obstacle !== null) throw new SetupFailure(`${obstacle.message}. ${obstacle.hint}`);
  await localPeer.command(
    { type: 'app.update', app: app.id, stack },
    { user: app.setup.user, request: null },
  );
}

/** Sets config vars and buildpacks. Existing vars are kept, so a retry does not regenerate secrets. */
export async function configure(
  parts: ConfigureParts,
  app: App & { readonly setup: Setup },
  appJson: AppJson,
): Promise<void> {
  const { localPeer } = parts;
  const { setup } = app;
  const overrides = Object.fromEntries(
    Object.entries(setup.env).map(([key, sealed]) => [key, localPeer.open(app.id, key, sealed)]),
  );
  const { set, missing } = setupConfig(appJson, stageConfig(parts, setup), overrides);
  if (missing.length > 0) {
    const advice =
      setup.review === null
        ? 'Pass each to the setup, as in `kith apps:setup -e KEY=VALUE`'
        : "Add them to the pipeline's config vars for review apps";
    throw new SetupFailure(
      `Missing config vars required by app.json: ${missing.join(', ')}. ${advice}`,
      missing.map((key) => `"env.${key}": a value is required`),
    );
  }
  const unset = Object.entries(set).filter(([key]) => app.config.get(key)?.value == null);
  const config = Object.fromEntries(
    unset.map(([key, value]) => [
      key,
      localPeer.seal(app.id, key, value ?? randomBytes(SECRET_BYTES).toString('hex')),
    ]),
  );
  const by = { user: setup.user, request: null };
  await localPeer.command({ type: 'config.patch', app: app.id, config }, by);
  // Heroku's container stack ignores buildpacks. Here they would replace the image.
  const isImage = (app.stack ?? appJson.stack) === CONTAINER_STACK;
  const listed = isImage ? [] : appJson.buildpacks;
  // Buildpacks given in the setup request were already checked by the API.
  if (setup.buildpacks === null) mustBeOpenToAll(listed, app.buildpacks);
  const known = [...(setup.buildpacks ?? []), ...app.buildpacks];
  const buildpacks = sealUrls(setup.buildpacks ?? listed, known, (secret) =>
    localPeer.seal(app.id, BUILDPACK_SECRET_KEY, secret),
  );
  await localPeer.command({ type: 'buildpacks.set', app: app.id, buildpacks }, by);
}

/** The pipeline's config vars for review apps, decrypted. */
function stageConfig({ localPeer }: ConfigureParts, { review }: Setup): Readonly<Record<string, string>> {
  const pipeline = review === null ? undefined : localPeer.view().pipelines.get(review.pipeline);
  if (pipeline === undefined) return {};
  return stageConfigOf(pipeline, 'review', (of, key, sealed) => localPeer.open(of, key, sealed));
}
