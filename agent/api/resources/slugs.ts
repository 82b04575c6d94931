import { createReadStream } from 'node:fs';
import { blobsInReach } from '../../../src/hosts/blobs/reach.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import { isInScope } from '../../../src/api/people/scopes.ts';
import type { BodyOf, Empty } from '../../../src/api/endpoint.ts';
import { slugEndpoints } from '../../../src/api/endpoints/slugs.ts';
import { mustFindSlug } from '../../../src/api/deploys/release.ts';
import { slugIdOf, slugResource } from '../../../src/api/deploys/slug.ts';
import type { SlugResource } from '../../../src/api/deploys/slug.ts';
import { CheckedStream, parseChecksum } from '../../lib/archives/checked-stream.ts';
import { created, ok } from '../api.ts';
import type { Api, ApiRequest } from '../api.ts';
import { download } from '../download.ts';
import type { Reply } from '../reply.ts';
import { limitBytes } from '../limit-bytes.ts';
import { route } from '../router.ts';
import { stackFields, uploadStack } from '../choose-stack.ts';
import type { SlugUpload } from '../slug-uploads.ts';
import { nextSlugTimes } from '../../../src/ledger/releases/file-times.ts';
import { NOTHING_RECENT } from '../../../src/ledger/releases/recent.ts';
import { withUpload } from '../read-upload.ts';
import { givenField } from '../../../src/ledger/given.ts';

export const slugRoutes = [
  route(slugEndpoints.create, create),
  route(slugEndpoints.info, info),
  route(slugEndpoints.archive, archive),
  route(slugEndpoints.put, put),
];

const BYTES_MAX = 500 * 1024 ** 2;
/** Number of copies on other peers. */
const COPIES = 2;

function create(request: ApiRequest, body: BodyOf<typeof slugEndpoints.create>): Reply<SlugResource> {
  const app = request.app();
  const upload: SlugUpload = {
    id: request.freshId('slug'),
    app: app.id,
    user: request.context.user,
    grant: request.grant('deploy'),
    stack: uploadStack(request, body.stack ?? null),
    processTypes: body.process_types,
    commit: body.commit ?? null,
    checksum: body.checksum == null ? null : parseChecksum(body.checksum),
    buildpack: body.buildpack_provided_description ?? null,
    ...givenField({ commit_description: body.commit_description }),
    at: Date.now(),
  };
  return created(announced(request, upload, request.api.slugUploads.open(upload)));
}

/** Repacks the upload as a Kith slug and copies it to two other peers before recording it in the ledger. */
async function put(request: ApiRequest): Promise<Reply<Empty>> {
  const { api } = request;
  const upload = api.slugUploads.mustFind(request.param('secret'));
  using watch = api.openStreams.watch(upload.grant);
  watch.signal.throwIfAborted();
  const bytes = new CheckedStream('slug', upload.checksum);
  const history = api.localPeer.view().apps.get(upload.app) ?? { recent: NOTHING_RECENT, createdAt: 0 };
  const fileTimes = nextSlugTimes(history, Date.now());
  const packed = await withUpload(request, watch.signal, (body) =>
    api.builds.pack(
      body.compose(limitBytes('slug', BYTES_MAX)).compose(bytes),
      api.closing,
      fileTimes.givenMs,
    ),
  );
  const { id, processTypes, commit, buildpack, app, user } = upload;
  const about = { processTypes, commit, buildpack, source: null, upload: id, fileTimes };
  const slug: SlugRef = { ...packed, ...about, ...stackFields(api.localPeer.view(), upload.stack) };
  try {
    await replicate(api, packed.id);
    watch.signal.throwIfAborted();
    const checksum = `SHA256:${bytes.sha256 ?? ''}`;
    await api.localPeer.command(
      { type: 'slug.create', app, slug, checksum, ...givenField(upload.given) },
      { user, request: null },
    );
  } catch (error) {
    if (!blobsInReach(api.localPeer.view()).has(packed.id)) await api.blobs.remove(packed.id);
    throw error;
  }
  return ok({});
}

function info(request: ApiRequest): Reply<SlugResource> {
  const app = request.app();
  const id = request.param('slug').toLowerCase();
  // Anyone who knows the upload URL controls the slug's content.
  const maySend = request.isAllowed('deploy', app) && isInScope(request.caller.scopes, slugEndpoints.create);
  const waiting = app.uploads.has(id) || !maySend ? null : request.api.slugUploads.find(id);
  if (waiting !== null && waiting.upload.app === app.id)
    return ok(announced(request, waiting.upload, waiting.secret));
  return ok(sent(request, app, mustFindSlug(app, id)));
}

/** Sends the slug in Kith's format: a `.tar.zst` of the app's files, without the shared layers. */
async function archive(request: ApiRequest): Promise<null> {
  const { api } = request;
  const { id } = mustFindSlug(request.app(), request.param('slug'));
  using watch = api.openStreams.watch(request.grant('deploy'));
  await api.blobs.fetch(id, others(api));
  const file = createReadStream(api.blobs.path(id));
  await download(request, file, { what: 'slug', type: 'application/zstd', ended: watch.signal });
  return null;
}

function announced({ baseUrl }: ApiRequest, upload: SlugUpload, secret: string): SlugResource {
  const { id, processTypes, commit, checksum, buildpack, at } = upload;
  return slugResource({
    id,
    url: `${baseUrl}/slugs/${secret}`,
    processTypes,
    stack: upload.stack.name,
    commit,
    checksum: checksum === null ? null : `SHA256:${checksum}`,
    bytes: null,
    buildpack,
    given: upload.given,
    at,
  });
}

function sent({ baseUrl }: ApiRequest, app: App, slug: SlugRef): SlugResource {
  const id = slugIdOf(slug);
  const upload = app.uploads.get(id);
  const first = (upload === undefined ? [...app.releases.values()] : [])
    .filter((release) => release.slug?.id === slug.id)
    .sort((a, b) => a.number - b.number)[0];
  const { processTypes, stack, commit, bytes, buildpack } = slug;
  return slugResource({
    id,
    url: `${baseUrl}/apps/${app.id}/slugs/${id}/archive`,
    processTypes,
    stack,
    commit,
    checksum: upload?.checksum ?? `SHA256:${slug.id}`,
    bytes,
    buildpack,
    given: upload?.given,
    at: upload?.hlc.ms ?? first?.createdAt ?? app.createdAt,
  });
}

/** Copies a blob to other peers, so that it survives the loss of this one. */
export async function replicate(api: Api, id: BlobId, signal?: AbortSignal): Promise<void> {
  await api.blobs.replicate(id, others(api), COPIES, signal);
}

export function others({ localPeer }: Api): readonly PeerId[] {
  return localPeer
    .peers()
    .filter(({ peer, verdict }) => peer !== localPeer.self && verdict === 'alive')
    .map(({ peer }) => peer);
}
