import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { distributionEndpoints as endpoints } from '../../../src/api/endpoints/registry.ts';
import { imageArchs } from '../../../src/deploys/images/image-hosts.ts';
import { chooseManifest, JSON_BYTES_MAX } from '../../../src/lib/images/manifest.ts';
import { TAG_PATTERN, type PushedBlob } from '../../../src/ledger/registry/registry-types.ts';
import type { Api, ApiRequest } from '../api.ts';
import { readBody } from '../body.ts';
import { route, type Route } from '../router.ts';
import { replicate } from './app-blobs.ts';
import {
  blobsOfManifest,
  isDigest,
  loadManifest,
  parsePushed,
  unknownImage,
  type StoredManifest,
} from './manifests.ts';
import { digestOf, mustMatchDigest, parseDigest, parseType, RegistryError, sendEmpty } from './protocol.ts';

export const manifestRoutes: readonly Route[] = [
  route(endpoints.getManifest, sendManifest),
  route(endpoints.putManifest, putManifest),
  route(endpoints.deleteManifest, deleteManifest),
];

/** Clients limit how long they wait for a response, so slower copies finish in the background. */
const COPY_WAIT_MS = 10_000;

async function sendManifest(request: ApiRequest): Promise<null> {
  const { id, content, parsed } = await acceptedManifest(request);
  request.response
    .writeHead(200, {
      'Content-Type': parsed.mediaType,
      'Content-Length': content.length,
      'Docker-Content-Digest': digestOf(id),
    })
    .end(content);
  return null;
}

/** A client that accepts only single images, such as the Heroku CLI, gets the one that the cluster would run. */
async function acceptedManifest(request: ApiRequest): Promise<StoredManifest> {
  const { api, message } = request;
  const [app, type, reference] = [request.app(), request.param('type'), request.param('reference')];
  const found = await loadManifest(api, app, type, reference);
  const accept = message.headers.accept ?? '';
  const needsImage = /manifest\.v\d/.test(accept) && !/\*|index|list/.test(accept);
  if (!needsImage || isDigest(reference) || !('manifests' in found.parsed)) return found;
  const { digest } = chooseManifest(
    found.parsed,
    imageArchs(api.localPeer.view(), app, api.localPeer.peers()),
  );
  return await loadManifest(api, app, type, digest);
}

async function putManifest(request: ApiRequest): Promise<null> {
  const { api } = request;
  const [app, type, reference] = [
    request.app(),
    parseType(request.param('type')),
    request.param('reference'),
  ];
  using watch = api.openStreams.watch(request.grant('deploy'));
  const content = await readBody(request.message, JSON_BYTES_MAX);
  if (isDigest(reference)) {
    mustMatchDigest(hash('sha256', content), parseDigest(reference));
    api.pushes.mustHaveRoom(app.id);
  } else mustBeTag(reference);
  const blobs = await blobsOfManifest(api, app, type, parsePushed(content));
  const manifest = await api.blobs.write(Readable.from([content]));
  watch.signal.throwIfAborted();
  if (isDigest(reference)) api.pushes.add(app.id, manifest);
  else {
    await request.command({
      type: 'registry.tag',
      app: app.id,
      process: type,
      tag: reference,
      image: { manifest, blobs },
    });
    for (const blob of [manifest, ...blobs]) api.pushes.add(app.id, blob, true);
    await copyToPeers(api, [manifest, ...blobs]);
  }
  const digest = digestOf(manifest.id);
  return sendEmpty(request.response, 201, {
    Location: `/v2/${app.name}/${type}/manifests/${digest}`,
    'Docker-Content-Digest': digest,
  });
}

async function copyToPeers(api: Api, blobs: readonly PushedBlob[]): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, COPY_WAIT_MS);
  const ids = blobs.map(({ id }) => id);
  api.tasks.run('copy pushed image', () => replicate(api, ids).finally(resolve));
  await promise;
  clearTimeout(timer);
}

async function deleteManifest(request: ApiRequest): Promise<null> {
  const [app, type, reference] = [
    request.app(),
    parseType(request.param('type')),
    request.param('reference'),
  ];
  const found = [...app.imageTags.values()].filter(
    (each) => each.type === type && [each.tag, digestOf(each.manifest.id)].includes(reference),
  );
  if (found.length === 0) throw unknownImage(app, type, reference);
  // The ledger takes one write per request id.
  const context = { ...request.context, request: null };
  for (const { tag } of found)
    await request.api.localPeer.command(
      { type: 'registry.tag', app: app.id, process: type, tag, image: null },
      context,
    );
  for (const { manifest } of found) request.api.pushes.forget(app.id, manifest.id);
  return sendEmpty(request.response, 202);
}

function mustBeTag(tag: string): void {
  if (TAG_PATTERN.test(tag)) return;
  throw new RegistryError(
    'MANIFEST_INVALID',
    `Invalid tag "${tag.slice(0, 140)}"`,
    'Use up to 128 letters, digits, dots, dashes and underscores',
  );
}
