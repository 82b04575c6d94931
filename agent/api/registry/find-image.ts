import {
  chooseManifest,
  parseManifest,
  unusableImage,
  type ImageManifest,
} from '../../../src/lib/images/manifest.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Api } from '../api.ts';
import { isDigest, loadManifest, type StoredManifest } from './manifests.ts';
import { digestOf } from './protocol.ts';

/**
 * Finds the pushed image to run.
 * @param reference a tag, or the digest of an index, a manifest or a configuration
 * @param archs best first
 */
export async function findImage(
  api: Api,
  app: App,
  type: string,
  reference: string,
  archs: readonly string[],
): Promise<ImageManifest> {
  const wanted =
    (isDigest(reference) ? await findByConfig(api, app, reference) : null) ??
    (await loadManifest(api, app, type, reference));
  const { content } =
    'manifests' in wanted.parsed
      ? await loadManifest(api, app, type, chooseManifest(wanted.parsed, archs).digest)
      : wanted;
  const image = parseManifest(content.toString());
  if ('manifests' in image) throw unusableImage('its index contains another index');
  return image;
}

/** Heroku's clients name an image by its id, which is the digest of its configuration. */
async function findByConfig(api: Api, app: App, digest: string): Promise<StoredManifest | null> {
  const tag = app.imageTags.values().find(({ blobs }) => blobs.some(({ id }) => digestOf(id) === digest));
  if (tag === undefined) return null;
  const references = new Set([tag.tag]);
  for (const reference of references) {
    const found = await loadManifest(api, app, tag.type, reference);
    if ('manifests' in found.parsed) for (const entry of found.parsed.manifests) references.add(entry.digest);
    else if (found.parsed.config.digest === digest) return found;
  }
  return null;
}
