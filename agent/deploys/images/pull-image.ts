import { buffer } from 'node:stream/consumers';
import { exposedBy, unkeptVolumes } from '../../../src/dynos/containers/image-defaults.ts';
import { imageChecks } from '../../../src/dynos/health/image-checks.ts';
import { shortDigest } from '../../../src/lib/names/image-name.ts';
import { chooseCommands, dynoTypes, processTypesOf } from '../../../src/deploys/images/image-commands.ts';
import { imageWarnings } from '../../../src/dynos/containers/image-warnings.ts';
import {
  nodeArch,
  parseImageConfig,
  sizeOfLayers,
  unusableImage,
  wrongArch,
  type Descriptor,
  type ImageConfig,
} from '../../../src/lib/images/manifest.ts';
import { readVersion } from '../../../src/deploys/images/read-version.ts';
import type { PullRequest } from '../../../src/interfaces/images.ts';
import type { PulledSlug } from '../../../src/ledger/images/running-image.ts';
import type { RemoteImage } from '../lib/remote-image.ts';
import { storeImageSlug, type ImageStore } from './store-image.ts';
import { formatSize } from '../../../src/lib/text/format-size.ts';

/** Bounds what an image can put into the ledger. */
const [VOLUMES_MAX, PATH_CHARS_MAX] = [16, 250];

export type PullJob = {
  readonly request: PullRequest;
  readonly remote: RemoteImage;
  /** Best first. */
  readonly archs: readonly string[];
  readonly print: (line: string) => void;
  readonly signal: AbortSignal;
};

export type Pulled = { readonly slug: PulledSlug; readonly config: ImageConfig };

const PROGRESS_MS = 15_000;

/** Downloads the layers that the cluster lacks. An image that cannot run is rejected before the first of them. */
export async function pullImage(store: ImageStore, job: PullJob): Promise<Pulled> {
  const { request, remote, archs, print, signal } = job;
  const { app, name, size = null, quantity = 1 } = request;
  print(`-----> Pulling ${name.text}`);
  const { digest, manifest } = await remote.resolve(archs, signal);
  const { layers } = manifest;
  const bytes = await buffer(remote.blob(manifest.config, signal));
  const config = parseImageConfig(bytes.toString());
  if (!archs.includes(nodeArch(config.architecture))) throw wrongArch([config.architecture], archs);
  if (layers.length !== config.rootfs.diff_ids.length)
    throw unusableImage('its manifest and configuration list different layers');
  const commands = chooseCommands(request, config);
  const processTypes = processTypesOf(commands, config);
  const stated = readVersion(name, config, manifest);
  if (stated.version !== undefined) print(`       Version: ${stated.version}`);
  print(`       Digest: ${digest}`);
  print(`       linux/${config.architecture}, ${formatSize(sizeOfLayers(manifest))}`);

  const downloaded = { layers: 0, bytes: 0 };
  async function* openLayer(index: number, until: AbortSignal): AsyncGenerator<Buffer> {
    const layer = layers[index] as Descriptor;
    for await (const chunk of remote.blob(layer, until)) {
      downloaded.bytes += chunk.length;
      yield chunk;
    }
    downloaded.layers += 1;
    print(`       ${shortDigest(layer.digest)}: ${formatSize(layer.size)}`);
  }
  using _ = setInterval(() => print(`       ${formatSize(downloaded.bytes)} so far...`), PROGRESS_MS);
  const warn = (text: string): void => print(` !     ${text}`);
  const stored = await storeImageSlug(store, app, { config: bytes, openLayer, warn }, signal);
  print(
    `       Downloaded ${downloaded.layers} of ${layers.length} layers${downloaded.layers < layers.length ? '; the cluster had the rest' : ''}`,
  );

  print(`-----> Process types: ${Object.keys(commands).join(', ')}`);
  const types = dynoTypes(Object.keys(commands));
  for (const type of types)
    for (const warning of imageWarnings(app, type, config, request.port)) warn(warning);
  const formation = Object.fromEntries(types.map((type) => [type, { quantity, size }]));
  const volumes = unkeptVolumes(config.config, [])
    .filter(({ length }) => length <= PATH_CHARS_MAX)
    .slice(0, VOLUMES_MAX);
  const { declaredLines } = await import('../../../src/dynos/containers/plan-declared.ts');
  for (const type of quantity === 1 || app.formation.size > 0 ? types : [])
    for (const line of declaredLines(app, type, volumes)) print(`       ${line}`);
  const origin = { image: name.text, digest, commands, ...stated, ...(volumes.length > 0 && { volumes }) };
  return {
    config,
    slug: {
      ...stored,
      ...exposedBy(config.config),
      ...imageChecks(config.config, Object.keys(commands)),
      processTypes,
      buildpack: name.text,
      setup: { formation, postdeploy: null },
      origin,
    },
  };
}
