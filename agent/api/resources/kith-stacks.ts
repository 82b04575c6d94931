import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { dequal } from 'dequal';
import { blobsInReach } from '../../../src/hosts/blobs/reach.ts';
import { PlatformError } from '../../../src/errors.ts';
import {
  appsBehind,
  stacksResource,
  type StackHoldResource,
  type StacksResource,
} from '../../../src/api/hosts/kith-stack.ts';
import { defaultStack, runsEverywhere } from '../../../src/deploys/stack/default-stack.ts';
import {
  DEFAULT_STACK,
  findStack,
  NEWEST_STACK,
  STACK_NAMES,
  stackKey,
  STACKS,
  type StackSpec,
} from '../../../src/stacks.ts';
import type { LocalStack, StackFile } from '../../../src/interfaces/stack.ts';
import { stackEndpoints } from '../../../src/api/endpoints/kith-stacks.ts';
import { accepted, created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { readUpload } from '../read-upload.ts';
import { route } from '../router.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import type { StackOrder } from '../../../src/ledger/cluster/cluster-types.ts';
import { awaitedStack, hostRuntimes } from '../../../src/deploys/stack/host-runtimes.ts';
import { needsDefault } from '../../../src/deploys/stack/host-stack.ts';
import {
  canUseDocker,
  DEFAULT_BASE,
  hasGivenUp,
  neededStack,
} from '../../../src/deploys/stack/stack-order.ts';
import { isRenewalDue, renewerOf } from '../../../src/deploys/stack/plan-renewal.ts';
import { mustHaveWayBack, stackHoldResource } from '../../../src/peer/patches/stack-hold.ts';
import { mustBeReal } from '../../../src/ledger/settings/standing.ts';
import { replicate } from './slugs.ts';

export const stackRoutes = [
  route(stackEndpoints.list, async (request) => ok(await resource(request))),
  route(stackEndpoints.put, put),
  route(stackEndpoints.order, async (request, body) => {
    await request.command({ type: 'stack.order', order: newOrder(request, body) });
    return accepted(await resource(request));
  }),
  route(stackEndpoints.update, update),
  route(stackEndpoints.cancel, async (request) => {
    await request.command({ type: 'stack.order', order: null });
    await cancelUpdates(request);
    return ok(await resource(request));
  }),
  route(stackEndpoints.holdInfo, (request) => ok(holdResource(request))),
  route(stackEndpoints.hold, (request) => setHold(request, true)),
  route(stackEndpoints.endHold, (request) => setHold(request, false)),
];

/** Detect the architecture from the file. */
const ANY_ARCH = 'auto';
const BYTES_MAX = 4 * 1024 ** 3;
const REPLICATE_MS = 30 * 60_000;

/** Stores an uploaded root file system (`.tar.zst`) as the stack image for its architecture. */
async function put(request: ApiRequest): Promise<Reply<StacksResource>> {
  const { api } = request;
  const { id, bytes } = await api.blobs.write(Readable.from(readUpload(request, 'stack', BYTES_MAX)));
  try {
    const { arch, stack } = await mustFit(api.stack, api.blobs.path(id), request.param('arch'));
    const { image: name } = stack;
    await request.command({ type: 'stack.set', name, arch: stackKey(arch, stack), blob: id, bytes });
  } catch (error) {
    if (!blobsInReach(api.localPeer.view()).has(id)) await api.blobs.remove(id);
    throw error;
  }
  api.tasks.run('replicate stack', () => replicate(api, id, AbortSignal.timeout(REPLICATE_MS)));
  return created(await resource(request));
}

async function update(
  request: ApiRequest,
  asked: BodyOf<typeof stackEndpoints.update>,
): Promise<Reply<StacksResource>> {
  const { localPeer } = request.api;
  const named = namedStack(asked.stack);
  mustBeReal(localPeer.view(), 'update the stack');
  const images = [...localPeer.view().stacks.values()].filter(({ name }) => name === (named?.image ?? name));
  if (images.length === 0 && named !== undefined && localPeer.view().stacks.size > 0)
    throw new PlatformError('conflict', `Cannot update ${named.name}: the cluster has no image of it`, {
      hint: 'To update the images that it has, run `kith stack:update`',
    });
  if (images.length === 0)
    throw new PlatformError('conflict', 'Cannot update the stack: the cluster has no image of it', {
      hint: `Dynos that run as processes use their host's packages. To build an image, run \`kith stack:build${named === undefined ? '' : ` ${named.name}`}\``,
    });
  for (const { arch, blob } of images)
    await request.command({ type: 'stack.check', arch, blob, event: { tag: 'asked' } });
  return accepted(await resource(request));
}

async function setHold(request: ApiRequest, isOn: boolean): Promise<Reply<StackHoldResource>> {
  const app = request.app();
  if (isOn) mustHaveWayBack(request.view(), request.peers(), app);
  await request.command({ type: 'stack.hold', app: app.id, isOn });
  return accepted(holdResource(request));
}

function holdResource(request: ApiRequest): StackHoldResource {
  return stackHoldResource(request.view(), request.peers(), request.app());
}

async function cancelUpdates(request: ApiRequest): Promise<void> {
  const { localPeer } = request.api;
  const [view, at] = [localPeer.view(), Date.now()];
  for (const stack of view.stacks.values().filter((each) => isRenewalDue(view, each, at))) {
    const peer = renewerOf(localPeer.peers(), stack)?.peer ?? localPeer.self;
    const event = { tag: 'failed', cause: 'it was cancelled', isFinal: true, peer, at } as const;
    await request.command({ type: 'stack.check', arch: stack.arch, blob: stack.blob, event });
  }
}

function namedStack(name: string | undefined): StackSpec | undefined {
  const named = findStack(name ?? null);
  if (name !== undefined && named === undefined)
    throw new PlatformError('invalid_params', `Unknown stack "${name}"`, {
      hint: `Available stacks: ${STACK_NAMES}`,
    });
  return named;
}

function newOrder(
  { api: { localPeer } }: ApiRequest,
  asked: BodyOf<typeof stackEndpoints.order>,
): StackOrder {
  const [view, peers] = [localPeer.view(), localPeer.peers()];
  const named = namedStack(asked.stack);
  if (!peers.some(({ facts }) => facts !== null && canUseDocker(facts)))
    throw new PlatformError('conflict', 'Cannot build the stack: no host can use Docker', {
      hint: 'See why with `kith stack`',
    });
  const last = view.stackOrder;
  const stacks = [...new Set([...(last?.stacks ?? []), neededStack(view).name, named?.name ?? []].flat())];
  const replaces = [...view.stacks.values()]
    .filter(({ name, blob }) => name === named?.image || last?.replaces.includes(blob) === true)
    .map(({ blob }) => blob);
  const order = { stacks, replaces, base: asked.base ?? last?.base ?? DEFAULT_BASE };
  // Asking twice must not discard a build that is under way.
  const isRepeat =
    last !== null &&
    dequal(last, { ...order, id: last.id }) &&
    !peers.some(({ facts }) => facts !== null && hasGivenUp(view, facts));
  return isRepeat ? last : { ...order, id: randomUUID() };
}

async function mustFit(stack: LocalStack, path: string, asked: string): Promise<StackFile> {
  const found = await stack.inspect(path);
  if (asked === ANY_ARCH || asked === found.arch) return found;
  throw new PlatformError(
    'invalid_params',
    `Cannot use this file as the ${asked} stack: it is for ${found.arch}`,
  );
}

async function resource(request: ApiRequest): Promise<StacksResource> {
  const { localPeer, stack } = request.api;
  const [view, peers] = [localPeer.view(), localPeer.peers()];
  const hosts = hostRuntimes(view, peers);
  const movesApps = needsDefault(view) && hosts.some(({ state }) => state === 'unused');
  return {
    ...stacksResource(view, peers, await stack.status(), Date.now()),
    hosts,
    updates_weekly: view.settings.has('patch-stacks'),
    apps_behind: appsBehind(view, peers, request.visibleApps()),
    awaited: awaitedStack(view, peers)?.message ?? null,
    is_new: view.stacks.size === 0 && neededStack(view) === NEWEST_STACK,
    moves_to: movesApps ? DEFAULT_STACK.name : null,
    default: defaultStack(view, peers).name,
    on_all_hosts: STACKS.filter((each) => runsEverywhere(view, peers, each)).map(({ name }) => name),
  };
}
