import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer, json } from 'node:stream/consumers';
import { finished, pipeline } from 'node:stream/promises';
import { createZstdDecompress } from 'node:zlib';
import { extract } from 'tar-stream';
import { appTar } from '../../../../src/dynos/containers/app-tar.ts';
import { bundlesOfSlug } from '../../../../src/ledger/releases/blobs-of-slug.ts';
import type { SlugRef } from '../../../../src/ledger/releases/release-types.ts';
import { isOwnStack } from '../../../../src/stacks.ts';
import { CliError } from '../../line/cli-error.ts';
import { hashed, ZLIB_CHUNKS, type ImageFolder, type Layer } from './image-folder.ts';

/** A slug's blobs, by id. */
export type Code = {
  readonly slug: SlugRef;
  readonly layers: Map<string, Layer>;
  readonly configs: Map<string, Buffer>;
};

/** Saves the blobs of a slug transfer as image layers, and verifies their hashes. */
export async function downloadCode(
  transfer: Readable,
  images: ImageFolder,
  suffix: string = '',
): Promise<Code> {
  const entries = extract();
  // The loop below receives the error.
  pipeline(transfer, entries).catch(() => {});
  let code: Code | null = null;
  for await (const entry of entries) {
    if (code === null) {
      code = { slug: (await json(entry)) as SlugRef, layers: new Map(), configs: new Map() };
      continue;
    }
    const id = entry.header.name;
    const digest = createHash('sha256');
    if (!/^[\da-f]{64}$/.test(id)) throw damaged();
    await saveBlob(code, id, Readable.from(hashed(entry as AsyncIterable<Buffer>, digest)), images, suffix);
    if (digest.digest('hex') !== id) throw damaged();
  }
  if (code === null) throw damaged();
  return code;
}

export function mustHave<T>(blobs: ReadonlyMap<string, T>, id: string): T {
  const found = blobs.get(id);
  if (found === undefined) throw damaged();
  return found;
}

/** The blob of the stack, if it travels with the slug. */
export function ownStackOf({ format, stack, layers }: SlugRef): string | undefined {
  return format === undefined && isOwnStack(stack) ? layers?.[0]?.id : undefined;
}

async function saveBlob(
  { slug, layers, configs }: Code,
  id: string,
  bytes: Readable,
  images: ImageFolder,
  suffix: string,
): Promise<void> {
  const name = id === slug.id ? `slug${suffix}` : `layer-${id.slice(0, 16)}`;
  const known = images.findLayer(name);
  const isTop = [slug, ...Object.values(slug.images ?? {})].some((each) => each.id === id);
  // The source is cloned instead, because a transfer has no bundles after a rollback.
  if (bundlesOfSlug(slug).some((each) => each === id)) await finished(bytes.resume());
  else if (isTop && slug.format === 'image') configs.set(id, await buffer(bytes));
  else if (known !== undefined) {
    layers.set(id, known);
    await finished(bytes.resume());
  } else {
    const tar: Readable = bytes.compose(createZstdDecompress(ZLIB_CHUNKS));
    const isOfApp = slug.format !== 'image' && id !== ownStackOf(slug);
    layers.set(id, await images.addLayer(name, isOfApp ? appTar(tar) : tar));
  }
}

function damaged(): CliError {
  return new CliError("The peer's copy of the app's code is damaged", {
    hint: 'Export through another peer (--host), or deploy again',
  });
}
