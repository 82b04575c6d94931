import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { Pack } from 'tar-stream';
import { slugTransferEndpoints } from '../../../src/api/endpoints/imports.ts';
import { mustFindSlug } from '../../../src/api/deploys/release.ts';
import type { ReleaseResource } from '../../../src/api/deploys/release.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { OP_BYTES_MAX } from '../../../src/ledger/codec.ts';
import { blobsOfSlug, bundlesOfSlug } from '../../../src/ledger/releases/blobs-of-slug.ts';
import { releasedAgain } from '../../../src/ledger/releases/latest-push.ts';
import { slug as slugSchema } from '../../../src/ledger/releases/release-bodies.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import { hasOnlyNewest } from '../../../src/deploys/stack/default-stack.ts';
import { DEFAULT_STACK, runsStack } from '../../../src/stacks.ts';
import { ok, type Api, type ApiRequest } from '../api.ts';
import { download } from '../download.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { withUpload } from '../read-upload.ts';
import { presentRelease } from './releases.ts';
import { madeRelease } from './results.ts';
import { others, replicate } from './slugs.ts';
import { onTodaysStack } from '../../../src/ledger/releases/slug-stack.ts';

export const slugTransferRoutes = [
  route(slugTransferEndpoints.send, send),
  route(slugTransferEndpoints.receive, receive),
];

const MANIFEST = 'slug.json';

async function send(request: ApiRequest): Promise<null> {
  const { api } = request;
  const app = request.app();
  const {
    upload: _upload,

    ...slug
  } = onTodaysStack(request.view(), app, releasedAgain(app, mustFindSlug(app, request.param('slug'))));
  using watch = api.openStreams.watch(request.grant('deploy'));
  for (const id of blobsOf(slug)) await api.blobs.fetch(id, others(api), watch.signal);
  const archive = (await import('tar-stream')).pack();
  void fill(api, archive, slug).catch((error: Error) => archive.destroy(error));
  await download(request, Readable.from(archive), {
    what: 'slug',
    type: 'application/x-tar',
    ended: watch.signal,
  });
  return null;
}

async function fill({ blobs }: Api, archive: Pack, slug: SlugRef): Promise<void> {
  archive.entry({ name: MANIFEST }, JSON.stringify(slug));
  for (const name of blobsOf(slug)) {
    const { size } = await stat(blobs.path(name));
    await pipeline(createReadStream(blobs.path(name)), archive.entry({ name, size }));
  }
  archive.finalize();
}

async function receive(request: ApiRequest): Promise<Reply<ReleaseResource>> {
  const { api } = request;
  const app = request.appNamed(request.param('target'), 'deploy').id;
  using watch = api.openStreams.watch(request.grant('deploy', app));
  const read = (body: Readable): Promise<SlugRef> => store(api, body).finally(() => body.destroy());
  const slug = await withUpload(request, watch.signal, read).catch((error: unknown) => {
    throw error instanceof PlatformError ? error : refusal('the archive is invalid', error);
  });
  for (const id of blobsOf(slug)) await replicate(api, id);
  const description = `Import ${(slug.commit ?? slug.id).slice(0, 8)}`;
  const ops = await request.command({ type: 'release.deploy', app, slug, description });
  const released: App = request.appNamed(app, 'deploy');
  return ok(presentRelease(request, released, madeRelease(released, ops)));
}

/** Garbage collection removes the blobs of a rejected archive. */
async function store(api: Api, body: Readable): Promise<SlugRef> {
  const entries = (await import('tar-stream')).extract();
  // The loop below receives the error.
  pipeline(body, entries).catch(() => {});
  let slug: SlugRef | null = null;
  const stored = new Set<BlobId>();
  for await (const entry of entries) {
    const { name, size } = entry.header;
    if (slug !== null) stored.add((await api.blobs.write(Readable.from(entry))).id);
    else if (name === MANIFEST && size <= OP_BYTES_MAX)
      slug = await mustRunHere(api, withoutRecipe(slugSchema.parse(await json(entry))));
    else throw refusal(`the archive does not start with ${MANIFEST}`);
  }
  if (slug === null || !blobsOf(slug).isSubsetOf(stored))
    throw refusal('the archive is incomplete or damaged');
  return slug;
}

async function mustRunHere({ localPeer, stack }: Api, slug: SlugRef): Promise<SlugRef> {
  const hosts = localPeer.peers().flatMap(({ facts }) => facts ?? []);
  const isNewestOnly = hosts.some(
    ({ runtime, arch }) => runtime === 'docker' && hasOnlyNewest(localPeer.view(), arch),
  );
  if (slug.stack === DEFAULT_STACK.name && isNewestOnly && !(await stack.status()).present)
    throw refusal(`the cluster has no image of the stack ${slug.stack}`);
  const images = Object.values(slug.images ?? {});
  for (const { arch } of images.length > 0 ? images : [slug]) {
    const fitting = hosts.filter((host) => arch === 'any' || arch === host.arch);
    if (fitting.length === 0) throw refusal(`no host has the architecture ${arch}`);
    if (slug.format === 'image' && !fitting.some(({ runtime }) => runtime === 'docker'))
      throw refusal('it is an image, and no suitable host has Docker');
    if (!fitting.some((facts) => runsStack(facts, slug.stack)))
      throw refusal(`no host runs the stack ${slug.stack}`);
  }
  return slug;
}

function blobsOf(slug: SlugRef): ReadonlySet<BlobId> {
  return new Set([...blobsOfSlug(slug), ...bundlesOfSlug(slug)]);
}

function refusal(reason: string, cause?: unknown): PlatformError {
  return new PlatformError('invalid_params', `Cannot accept the slug: ${reason}`, { cause });
}

/** A build from another cluster cannot be repeated here. */
function withoutRecipe({ recipe: _recipe, ...slug }: SlugRef): SlugRef {
  return slug;
}
