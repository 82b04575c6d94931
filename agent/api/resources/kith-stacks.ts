import { blobsInReach } from '../../../src/blobs/reach.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import { stacksResource, type StacksResource } from '../../../src/api/kith-stack.ts';
import { defaultStack, runsEverywhere } from '../../../src/stack/default-stack.ts';
import { stackKey, STACKS } from '../../../src/stacks.ts';
import type { LocalStack, StackFile } from '../../../src/interfaces/stack.ts';
import { stackEndpoints } from '../../../src/api/endpoints/kith-stacks.ts';
import { created, ok } from '../api.ts';
import type { Api, ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { limitBytes } from '../limit-bytes.ts';
import { route } from '../router.ts';

export const stackRoutes = [
  route(stackEndpoints.list, async (request) => ok(await resource(request))),
  route(stackEndpoints.put, put),
];

/** Detect the architecture from the file. */
const ANY_ARCH = 'auto';
const BYTES_MAX = 4 * 1024 ** 3;
/** Number of copies on other peers. */
const COPIES = 2;
const REPLICATE_MS = 30 * 60_000;
// An idle timeout, because the total duration of a transfer is unpredictable.
const SILENCE_MS = 60_000;

/** Stores an uploaded root file system (`.tar.zst`) as the stack image for its architecture. */
async function put(request: ApiRequest): Promise<Reply> {
  const { api, message } = request;
  message.socket.setTimeout(SILENCE_MS, () => message.socket.destroy());
  try {
    const { id, bytes } = await api.blobs.write(message.compose(limitBytes('stack', BYTES_MAX)));
    try {
      const { arch, stack } = await mustFit(api.stack, api.blobs.path(id), request.param('arch'));
      const { image: name } = stack;
      await request.command({ type: 'stack.set', name, arch: stackKey(arch, stack), blob: id, bytes });
    } catch (error) {
      if (!blobsInReach(api.localPeer.view()).has(id)) await api.blobs.remove(id);
      throw error;
    }
    api.tasks.run('replicate stack', () => replicate(api, id));
  } finally {
    message.socket.setTimeout(0);
  }
  return created(await resource(request));
}

async function mustFit(stack: LocalStack, path: string, asked: string): Promise<StackFile> {
  const found = await stack.inspect(path);
  if (asked === ANY_ARCH || asked === found.arch) return found;
  throw new PlatformError(
    'invalid_params',
    `Cannot use this file as the ${asked} stack: it is for ${found.arch}`,
  );
}

/** Copies the stack to other peers, so that it survives the loss of this one. */
async function replicate({ localPeer, blobs }: Api, id: BlobId): Promise<void> {
  const others = localPeer
    .peers()
    .filter(({ peer, verdict }) => peer !== localPeer.self && verdict === 'alive');
  if (others.length === 0) return;
  const to = others.map(({ peer }) => peer);
  await blobs.replicate(id, to, COPIES, AbortSignal.timeout(REPLICATE_MS));
}

async function resource({ api: { localPeer, stack } }: ApiRequest): Promise<StacksResource> {
  const [view, peers] = [localPeer.view(), localPeer.peers()];
  return {
    ...stacksResource(view, peers, await stack.status()),
    default: defaultStack(view, peers).name,
    on_all_hosts: STACKS.filter((each) => runsEverywhere(view, peers, each)).map(({ name }) => name),
  };
}
