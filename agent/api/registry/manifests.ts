import { readFile } from 'node:fs/promises';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import {
  JSON_BYTES_MAX,
  parseAnyManifest,
  type AnyManifest,
  type Descriptor,
} from '../../../src/lib/images/manifest.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { tagKey } from '../../../src/ledger/registry/fold-registry.ts';
import { IMAGE_BLOBS_MAX, type PushedBlob } from '../../../src/ledger/registry/registry-types.ts';
import type { Api } from '../api.ts';
import { fetchBlob, findBlob, findHeldBlob } from './app-blobs.ts';
import { parseDigest, RegistryError } from './protocol.ts';

export type StoredManifest = { readonly id: BlobId; readonly content: Buffer; readonly parsed: AnyManifest };

export function isDigest(reference: string): boolean {
  return reference.includes(':');
}

export function parsePushed(content: Buffer): AnyManifest {
  try {
    return parseAnyManifest(content.toString());
  } catch (error) {
    if (!(error instanceof PlatformError)) throw error;
    throw new RegistryError(
      'MANIFEST_INVALID',
      error.message,
      'Push an image in the OCI or Docker v2 format',
    );
  }
}

/** @param reference a tag or a digest */
export async function loadManifest(
  api: Api,
  app: App,
  type: string,
  reference: string,
): Promise<StoredManifest> {
  const blob = isDigest(reference)
    ? findBlob(api, app, parseDigest(reference))
    : app.imageTags.get(tagKey(type, reference))?.manifest;
  if (blob === undefined || blob.bytes > JSON_BYTES_MAX) throw unknownImage(app, type, reference);
  const content = await readFile(await fetchBlob(api, blob.id));
  return { id: blob.id, content, parsed: parsePushed(content) };
}

/** Everything that a manifest refers to, also through other manifests. All of it must have been pushed to the app, and still exist. */
export async function blobsOfManifest(
  api: Api,
  app: App,
  type: string,
  top: AnyManifest,
): Promise<readonly PushedBlob[]> {
  const blobs = new Map<string, PushedBlob>();
  const children = new Set<string>();
  const add = (manifest: AnyManifest): void => {
    for (const entry of 'manifests' in manifest
      ? manifest.manifests
      : [manifest.config, ...manifest.layers]) {
      if (blobs.get(entry.digest)?.bytes !== entry.size)
        blobs.set(entry.digest, mustBePushed(api, app, entry, findHeldBlob));
      if ('manifests' in manifest) children.add(entry.digest);
    }
    if (blobs.size > IMAGE_BLOBS_MAX)
      throw new RegistryError(
        'MANIFEST_INVALID',
        `The image has more than ${IMAGE_BLOBS_MAX} blobs`,
        'Push fewer platforms',
      );
  };
  add(top);
  for (const digest of children) add((await loadManifest(api, app, type, digest)).parsed);
  return [...blobs.values()];
}

export function mustBePushed(
  api: Api,
  app: App,
  { digest, size }: Descriptor,
  find: typeof findBlob = findBlob,
): PushedBlob {
  const blob = find(api, app, parseDigest(digest));
  if (blob?.bytes === size) return blob;
  throw new RegistryError(
    'MANIFEST_BLOB_UNKNOWN',
    `"${app.name}" has no blob ${digest} of ${size} bytes`,
    'Push the image again, with all requests going to one peer',
  );
}

export function unknownImage({ name }: App, type: string, reference: string): RegistryError {
  const image = `${name}/${type}${isDigest(reference) ? '@' : ':'}${reference}`.slice(0, 300);
  return new RegistryError(
    'MANIFEST_UNKNOWN',
    `The image "${image}" is not in the registry`,
    'Push it with `kith container:push -a APP`, or see `kith container:tags -a APP`',
  );
}
