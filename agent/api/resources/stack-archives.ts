import { createReadStream } from 'node:fs';
import type { Readable } from 'node:stream';
import { stackEndpoints } from '../../../src/api/endpoints/kith-stacks.ts';
import { notFound } from '../../../src/errors.ts';
import { DEFAULT_STACK, findStack, type StackSpec } from '../../../src/stacks.ts';
import type { Api, ApiRequest } from '../api.ts';
import { download } from '../download.ts';
import { route } from '../router.ts';
import { others } from './slugs.ts';
import { stackImageOf } from '../../../src/ledger/cluster/stack-image.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';

export const stackArchiveRoutes = [route(stackEndpoints.archive, archive)];

async function archive(request: ApiRequest): Promise<null> {
  const { api } = request;
  const [name, arch] = [request.param('stack'), request.param('arch')];
  using watch = api.openStreams.watch(request.grant('deploy'));
  const stack = findStack(name);
  const files = stack === undefined ? null : await openStack(api, request.app(), stack, arch, watch.signal);
  if (files === null) {
    throw notFound(
      'stack',
      `The cluster has no image of the stack "${name}" for ${arch}`,
      'An admin can add it with `kith stack:import FILE`',
    );
  }
  await download(request, files, { what: 'stack', type: 'application/zstd', ended: watch.signal });
  return null;
}

/** The ledger lacks a custom image, and one that has not been shared yet. Those come from this peer's Engine. */
async function openStack(
  api: Api,
  app: App,
  stack: StackSpec,
  arch: string,
  signal: AbortSignal,
): Promise<Readable | null> {
  const stored = stackImageOf(api.localPeer.view(), app, { stack: stack.name }, arch);
  if (stack === DEFAULT_STACK && (stored === undefined || (await api.stack.status()).image !== stack.image)) {
    const files = await api.stack.pack(arch);
    if (files !== null) return files;
  }
  if (stored === undefined) return null;
  await api.blobs.fetch(stored.id, others(api), signal);
  return createReadStream(api.blobs.path(stored.id));
}
