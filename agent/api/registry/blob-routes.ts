import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { findApp } from '../../../src/api/app.ts';
import { distributionEndpoints as endpoints } from '../../../src/api/endpoints/registry.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { PushedBlob } from '../../../src/ledger/registry/registry-types.ts';
import { renewBlob } from '../../lib/files/renew-blob.ts';
import type { ApiRequest } from '../api.ts';
import { bodyUntil } from '../body-until.ts';
import { route, type Route } from '../router.ts';
import { fetchBlob, findBlob, findHeldBlob, keepBlob } from './app-blobs.ts';
import { digestOf, parseDigest, parseType, RegistryError, sendEmpty } from './protocol.ts';
import type { Upload } from './upload.ts';

export const blobRoutes: readonly Route[] = [
  route(endpoints.getBlob, sendBlob),
  route(endpoints.startUpload, startUpload),
  route(endpoints.showUpload, (request) => sendProgress(request, 204, uploadOf(request))),
  route(endpoints.addChunk, async (request) => {
    const upload = uploadOf(request);
    await receive(request, upload);
    return sendProgress(request, 202, upload);
  }),
  route(endpoints.finishUpload, (request) =>
    finish(request, uploadOf(request), parseDigest(request.searchParams().get('digest') ?? '')),
  ),
  route(endpoints.cancelUpload, (request) => {
    uploadOf(request).cancel();
    return sendEmpty(request.response, 204);
  }),
];

async function sendBlob(request: ApiRequest): Promise<null> {
  const { api, message, response } = request;
  const id = parseDigest(request.param('digest'));
  const isCheck = message.method === 'HEAD';
  const blob = (isCheck ? findHeldBlob : findBlob)(api, request.app(), id);
  if (blob === undefined)
    throw new RegistryError(
      'BLOB_UNKNOWN',
      `"${request.app().name}" has no blob ${digestOf(id)}`,
      'Push the image again',
    );
  if (isCheck) await keepBlob(api, request.app(), blob);
  const range = rangeOf(message.headers.range, blob.bytes);
  using watch = api.openStreams.watch(request.grant('deploy'));
  const path = isCheck ? null : await fetchBlob(api, id);
  response.writeHead(range === null ? 200 : 206, {
    'Content-Type': 'application/octet-stream',
    'Content-Length': range === null ? blob.bytes : range.end - range.start + 1,
    'Accept-Ranges': 'bytes',
    'Docker-Content-Digest': digestOf(id),
    ...(range === null ? {} : { 'Content-Range': `bytes ${range.start}-${range.end}/${blob.bytes}` }),
  });
  if (path === null) response.end();
  else await pipeline(createReadStream(path, range ?? {}), response, { signal: watch.signal });
  return null;
}

/** Clients resume a broken download with a range. HTTP lets a server ignore the other forms. */
function rangeOf(
  header: string | undefined,
  bytes: number,
): { readonly start: number; readonly end: number } | null {
  const [, first, last] = /^bytes=(\d+)-(\d+)?$/.exec(header ?? '') ?? [];
  if (first === undefined) return null;
  const range = { start: Number(first), end: Math.min(Number(last ?? Infinity), bytes - 1) };
  if (range.start <= range.end) return range;
  throw new PlatformError('range_not_satisfiable', `The range is outside the blob's ${bytes} bytes`);
}

async function startUpload(request: ApiRequest): Promise<null> {
  const { pushes } = request.api;
  const app = request.app().id;
  parseType(request.param('type'));
  const query = request.searchParams();
  const mounted = mountable(request, query);
  if (mounted !== undefined) {
    pushes.mustHaveRoom(app);
    pushes.add(app, mounted);
    await renewBlob(request.api.blobs, mounted.id);
    return sendCreated(request, mounted.id);
  }
  const digest = query.get('digest');
  if (digest === null) return sendProgress(request, 202, pushes.startUpload(app));
  const id = parseDigest(digest);
  const upload = pushes.startUpload(app);
  return await finish(request, upload, id).finally(() => upload.cancel());
}

/** The blob to take from another app, if the caller could pull it there. Otherwise the client uploads it. */
function mountable(request: ApiRequest, query: URLSearchParams): PushedBlob | undefined {
  const digest = query.get('mount');
  const source = findApp(request.view(), query.get('from')?.split('/')[0] ?? request.param('app'));
  if (digest === null || source === null || !request.isAllowed('deploy', source)) return undefined;
  return findHeldBlob(request.api, source, parseDigest(digest));
}

async function finish(request: ApiRequest, upload: Upload, id: BlobId): Promise<null> {
  await receive(request, upload);
  request.api.pushes.add(upload.app, await upload.finish(id));
  return sendCreated(request, id);
}

async function receive(request: ApiRequest, upload: Upload): Promise<void> {
  const range = request.message.headers['content-range'];
  const offset = range === undefined ? undefined : Number(/^(?:bytes )?(\d+)-/.exec(range)?.[1]);
  using watch = request.api.openStreams.watch(request.grant('deploy'));
  const body = bodyUntil(watch.signal, request.message);
  await upload.append(body, offset).finally(() => body.destroy());
}

function uploadOf(request: ApiRequest): Upload {
  return request.api.pushes.mustFindUpload(request.app().id, request.param('upload'));
}

function sendProgress(request: ApiRequest, status: number, { id, bytes }: Upload): null {
  return sendEmpty(request.response, status, {
    Location: `${blobsPath(request)}/uploads/${id}`,
    Range: `0-${Math.max(0, bytes - 1)}`,
    'Docker-Upload-UUID': id,
  });
}

function sendCreated(request: ApiRequest, id: BlobId): null {
  const digest = digestOf(id);
  return sendEmpty(request.response, 201, {
    Location: `${blobsPath(request)}/${digest}`,
    'Docker-Content-Digest': digest,
  });
}

/** Has no scheme or host, so that it also works behind a proxy that ends TLS. */
function blobsPath(request: ApiRequest): string {
  return `/v2/${request.param('app')}/${parseType(request.param('type'))}/blobs`;
}
