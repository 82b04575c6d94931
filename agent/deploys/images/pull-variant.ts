import { buffer } from 'node:stream/consumers';
import { NoVariant } from '../../../src/deploys/variants/no-variant.ts';
import { processTypesOf } from '../../../src/deploys/images/image-commands.ts';
import {
  nodeArch,
  parseImageConfig,
  unusableImage,
  type Descriptor,
} from '../../../src/lib/images/manifest.ts';
import type { VariantJob } from '../../../src/interfaces/variants.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import type { RemoteImage } from '../lib/remote-image.ts';
import { storeImageSlug, type ImageStore } from './store-image.ts';

/** @param remote the image by the digest that was deployed, because its tag may have moved */
export async function pullVariant(
  store: ImageStore,
  remote: RemoteImage,
  { app, slug, arch, print, signal }: VariantJob,
): Promise<SlugRef> {
  // An index without this architecture yields the deployed image, as a plain manifest does.
  const { manifest } = await remote.resolve([arch, slug.arch], signal);
  const bytes = await buffer(remote.blob(manifest.config, signal));
  const config = parseImageConfig(bytes.toString());
  if (nodeArch(config.architecture) !== arch) throw new NoVariant(`its image is not published for ${arch}`);
  if (manifest.layers.length !== config.rootfs.diff_ids.length)
    throw unusableImage('its manifest and configuration list different layers');
  const processTypes = processTypesOf(slug.origin?.commands ?? {}, config);
  const openLayer = (index: number, until: AbortSignal): AsyncIterable<Buffer> =>
    remote.blob(manifest.layers[index] as Descriptor, until);
  return {
    ...(await storeImageSlug(store, app, { config: bytes, openLayer, warn: print }, signal)),
    processTypes,
  };
}
