import { z } from 'zod';
import { PlatformError } from '../../errors.ts';
import { DIGEST_PATTERN } from '../names/image-name.ts';
import { plainLine } from '../text/plain-text.ts';

/** The total compressed size of an image's layers. */
export const IMAGE_BYTES_MAX = 32 * 1024 ** 3;
/** An image's configuration and manifest are normally a few KB. */
export const JSON_BYTES_MAX = 4 * 1024 ** 2;
export const LAYERS_MAX = 127;
/** The Engine refuses to load more: "max depth exceeded". */
const RUNNABLE_LAYERS_MAX = 125;

const OCI_INDEX = 'application/vnd.oci.image.index.v1+json';
const OCI_MANIFEST = 'application/vnd.oci.image.manifest.v1+json';
export const MANIFEST_TYPES: readonly string[] = [
  OCI_INDEX,
  OCI_MANIFEST,
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
];
const CONFIG_TYPE =
  /^application\/(?:vnd\.(?:oci\.image\.config|docker\.container\.image)\.v1\+json|octet-stream)$/;
const LAYER_TYPE = /\.tar(?:[.+](?:gzip|zstd))?$/;
/** Other variants, such as amd64/v3, need instructions that a host may lack. */
const BASE_VARIANTS = ['', 'v1', 'v8', 'v8.0'];

const digest = z.string().regex(DIGEST_PATTERN);
const word = z.string().regex(/^[\w.-]{0,32}$/);
const descriptor = z.object({ mediaType: z.string(), digest, size: z.int().min(0) });
const platform = z.object({ os: word, architecture: word, variant: word.nullish() });
const index = z.object({ manifests: z.array(descriptor.extend({ platform: platform.nullish() })) });
/** A field that only describes the image, so a flaw in it must not keep the image from running. */
const lenient = <T>(schema: z.ZodType<T>): z.ZodOptional<z.ZodType<T | undefined>> =>
  schema.optional().catch(undefined).optional();
const labels = lenient(z.record(z.string(), z.string()));
const manifest = z.object({ config: descriptor, layers: z.array(descriptor), annotations: labels });
const words = z.array(z.string()).nullish();
const keys = z.record(z.string(), z.unknown()).nullish();
const config = platform.extend({
  config: z
    .looseObject({
      Cmd: words,
      Entrypoint: words,
      Env: words,
      User: z.string().nullish(),
      WorkingDir: z.string().nullish(),
      StopSignal: z.string().nullish(),
      ExposedPorts: keys,
      Volumes: keys,
      Labels: labels,
    })
    .nullish()
    .transform((found) => found ?? {}),
  created: lenient(z.string()),
  history: lenient(z.array(z.object({ created_by: z.string(), empty_layer: z.boolean() }).partial())),
  rootfs: z.object({ diff_ids: z.array(digest).min(1).max(LAYERS_MAX) }),
});

export type Descriptor = z.infer<typeof descriptor>;
export type ImageIndex = z.infer<typeof index>;
export type ImageManifest = z.infer<typeof manifest>;
export type AnyManifest = (ImageIndex | ImageManifest) & { readonly mediaType: string };
export type ImageConfig = z.infer<typeof config>;

/** Parses an index or a manifest, in Docker's format or that of OCI. It may describe any content, such as an attestation. */
export function parseAnyManifest(text: string): AnyManifest {
  const found = parse(z.looseObject({}), text, 'manifest');
  if (found['schemaVersion'] === 1) throw unusableImage('its manifest has the obsolete schema version 1');
  const declared = MANIFEST_TYPES.find((type) => type === found['mediaType']);
  return 'manifests' in found
    ? { ...parse(index, text, 'index'), mediaType: declared ?? OCI_INDEX }
    : { ...parse(manifest, text, 'manifest'), mediaType: declared ?? OCI_MANIFEST };
}

/** Parses an index, or the manifest of an image that can run. */
export function parseManifest(text: string): ImageIndex | ImageManifest {
  const image = parseAnyManifest(text);
  if ('manifests' in image) return image;
  const other = CONFIG_TYPE.test(image.config.mediaType)
    ? image.layers.find(({ mediaType }) => !LAYER_TYPE.test(mediaType))
    : image.config;
  if (other !== undefined)
    throw unusableImage(`it has content of the type "${plainLine(other.mediaType, 100)}"`);
  if (image.config.size > JSON_BYTES_MAX) throw unusableImage('its configuration exceeds 4 MiB');
  if (image.layers.length > RUNNABLE_LAYERS_MAX)
    throw unusableImage(
      `it has ${image.layers.length} layers, and Docker runs at most ${RUNNABLE_LAYERS_MAX}`,
    );
  if (sizeOfLayers(image) > IMAGE_BYTES_MAX)
    throw unusableImage(`its layers exceed ${IMAGE_BYTES_MAX / 1024 ** 3} GiB`);
  return image;
}

export function parseImageConfig(text: string): ImageConfig {
  const found = parse(config, text, 'configuration');
  if (found.os !== 'linux') throw unusableImage(`it is for "${found.os}", not Linux`);
  return found;
}

export function sizeOfLayers({ layers }: ImageManifest): number {
  return layers.reduce((sum, { size }) => sum + size, 0);
}

/**
 * Picks the entry for the first of `archs` that the index has. Attestations never match, because their platform is
 * `unknown/unknown`. An entry without a platform is the last resort: its configuration will tell.
 */
export function chooseManifest({ manifests }: ImageIndex, archs: readonly string[]): Descriptor {
  const linux = manifests.filter((entry) => entry.platform?.os === 'linux');
  const fitting = archs.flatMap((arch) =>
    linux.filter((entry) => nodeArch(entry.platform?.architecture ?? '') === arch),
  );
  const found =
    fitting.find((entry) => BASE_VARIANTS.includes(entry.platform?.variant ?? '')) ??
    fitting[0] ??
    manifests.find((entry) => entry.platform == null);
  if (found !== undefined) return found;
  throw wrongArch(
    linux.flatMap((entry) => entry.platform?.architecture ?? []),
    archs,
  );
}

export function wrongArch(offered: readonly string[], archs: readonly string[]): PlatformError {
  const has = [...new Set(offered)].slice(0, 20).join(', ') || 'another system';
  const message = `No host can run the image: it is for ${has}, and the app needs ${archs.map(dockerArch).join(' or ')}`;
  return new PlatformError('invalid_params', message, {
    hint: "Choose another image or add a host (see `kith peers`). Volumes and pins tie an app to one host's architecture",
  });
}

/** Node, and therefore Kith, calls amd64 `x64`. */
export function dockerArch(arch: string): string {
  return arch === 'x64' ? 'amd64' : arch;
}

/** Some tools write the kernel's name of an architecture, which Docker also accepts. */
export function nodeArch(architecture: string): string {
  if (['amd64', 'x86_64', 'x86-64'].includes(architecture)) return 'x64';
  return architecture === 'aarch64' ? 'arm64' : architecture;
}

export function unusableImage(found: string): PlatformError {
  return new PlatformError('invalid_params', `Cannot use the image: ${found}`);
}

function parse<T>(schema: z.ZodType<T>, text: string, what: string): T {
  try {
    return schema.parse(JSON.parse(text));
  } catch (error) {
    const field = error instanceof z.ZodError ? error.issues[0]?.path.join('.') : undefined;
    throw unusableImage(
      field ? `its ${what} has an invalid "${plainLine(field, 100)}"` : `its ${what} is not a JSON object`,
    );
  }
}
