import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { PlatformError } from '../../../src/errors.ts';
import { imageChecks } from '../../../src/dynos/health/image-checks.ts';
import type { OpId, ProcessType } from '../../../src/ids.ts';
import { processTypesOf } from '../../../src/deploys/images/image-commands.ts';
import { imageArchs } from '../../../src/deploys/images/image-hosts.ts';
import {
  nodeArch,
  parseImageConfig,
  unusableImage,
  wrongArch,
  type Descriptor,
} from '../../../src/lib/images/manifest.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { CommandContext } from '../../../src/ledger/command.ts';
import { exposedBy } from '../../../src/dynos/containers/image-defaults.ts';
import { tagKey } from '../../../src/ledger/registry/fold-registry.ts';
import type { ImageChange } from '../../../src/ledger/registry/registry-types.ts';
import { blobsOfSlug } from '../../../src/ledger/releases/blobs-of-slug.ts';
import { imageOf } from '../../../src/ledger/releases/type-images.ts';
import type { Api, ApiRequest } from '../api.ts';
import { fetchBlob, replicate } from './app-blobs.ts';
import { findImage } from './find-image.ts';
import { isDigest, mustBePushed, unknownImage } from './manifests.ts';
import { parseType } from './protocol.ts';

type Update = { readonly type: string; readonly docker_image: string | null };

/** Releases pushed images. @returns no ops if the app already has them */
export async function releasePushed(
  request: ApiRequest,
  updates: readonly Update[],
  context: CommandContext,
): Promise<readonly OpId[]> {
  const { api } = request;
  const app = request.app();
  mustBeValid(app, updates);
  using watch = api.openStreams.watch(request.grant('deploy'));
  const signal = AbortSignal.any([watch.signal, api.closing]);
  const changes: ImageChange[] = [];
  for (const { type, docker_image: reference } of updates) {
    const to = reference === null ? null : await repack(api, app, type, reference, signal);
    changes.push({ type: type as ProcessType, to });
  }
  await replicate(api, [...new Set(changes.flatMap(({ to }) => (to === null ? [] : blobsOfSlug(to.image))))]);
  signal.throwIfAborted();
  return await api.localPeer.command({ type: 'registry.release', app: app.id, changes }, context);
}

/** Catches typing mistakes before the slow work starts. */
function mustBeValid(app: App, updates: readonly Update[]): void {
  for (const { type, docker_image: reference } of updates) {
    if (updates.filter((other) => other.type === type).length > 1)
      throw new PlatformError('invalid_params', `The process type "${type}" is listed twice`);
    if (reference === null) continue;
    parseType(type);
    if (!isDigest(reference) && !app.imageTags.has(tagKey(type, reference)))
      throw unknownImage(app, type, reference);
  }
}

async function repack(
  api: Api,
  app: App,
  type: string,
  reference: string,
  signal: AbortSignal,
): Promise<ImageChange['to']> {
  const archs = imageArchs(api.localPeer.view(), app, api.localPeer.peers());
  const manifest = await findImage(api, app, type, reference, archs);
  const pathOf = (entry: Descriptor): Promise<string> => fetchBlob(api, mustBePushed(api, app, entry).id);
  const bytes = await readFile(await pathOf(manifest.config));
  const config = parseImageConfig(bytes.toString());
  if (!archs.includes(nodeArch(config.architecture))) throw wrongArch([config.architecture], archs);
  if (manifest.layers.length !== config.rootfs.diff_ids.length)
    throw unusableImage('its manifest and configuration list different layers');
  const [command = ''] = Object.values(
    processTypesOf({ [type]: null }, config, `Add a CMD to the Dockerfile of "${type}"`),
  );
  async function* openLayer(index: number, until: AbortSignal): AsyncGenerator<Buffer> {
    yield* createReadStream(await pathOf(manifest.layers[index] as Descriptor), { signal: until });
  }
  const warn = (text: string): void => api.logs.append({ app: app.id, source: 'app', process: 'api', text });
  const slug = await api.images.store(app, { config: bytes, openLayer, warn }, signal);
  const [check] = Object.values(imageChecks(config.config, [type]).imageChecks ?? {});
  return {
    image: imageOf({ ...slug, ...exposedBy(config.config) }),
    command,
    ...(check === undefined ? {} : { check }),
  };
}
