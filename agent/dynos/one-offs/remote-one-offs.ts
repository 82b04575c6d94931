import { z } from 'zod';
import { ONE_OFF_START_MS } from '../../../src/dynos/life/timeouts.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId, DynoId, PeerId, ReleaseId } from '../../../src/ids.ts';
import { PROCESS_TYPE_PATTERN } from '../../../src/ids.ts';
import { dynoCreate, TTL_SECONDS_MAX } from '../../../src/api/endpoints/dynos.ts';
import type { OneOff, OneOffRequest } from '../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { openStream, PeerUnreachable, type AskingMesh } from '../../lib/peer-service/ask.ts';
import { serveStream } from '../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';
import { idShape } from '../../lib/peer-service/shapes.ts';
import { ttyShape } from './shapes.ts';

export type RemoteRequest = {
  readonly app: AppId;
  readonly release: ReleaseId;
  readonly size: string;
  readonly request: OneOffRequest;
};

/** Requests from peers have the same limits as requests from clients. */
const requestShape = z.object({
  app: idShape<AppId>(),
  release: idShape<ReleaseId>(),
  size: dynoCreate.shape.size.unwrap().unwrap(),
  request: z.object({
    app: idShape<AppId>(),
    dyno: idShape<DynoId>().exactOptional(),
    command: dynoCreate.shape.command,
    env: z.record(z.string(), z.string()),
    size: z.string().nullable(),
    attach: z.object({ tty: ttyShape, splitsOutput: z.boolean().exactOptional() }).nullable(),
    type: z.string().regex(PROCESS_TYPE_PATTERN).exactOptional(),
    skipsEntrypoint: z.literal(true).exactOptional(),
    isTool: z.literal(true).exactOptional(),
    server: idShape<AppId>().exactOptional(),
    ttlMs: z
      .int()
      .min(1)
      .max(TTL_SECONDS_MAX * 1_000)
      .exactOptional(),
  }),
}) satisfies z.ZodType<RemoteRequest>;

const oneOffService: PeerService<
  RemoteRequest,
  Pick<OneOff, 'dyno' | 'name' | 'release' | 'factsVersion'>
> = {
  name: 'one-off',
  request: requestShape,
  reply: z.object({
    dyno: idShape<DynoId>(),
    name: z.string(),
    release: idShape<ReleaseId>(),
    factsVersion: z.object({ incarnation: z.int(), counter: z.int() }).exactOptional(),
  }),
  replyFormat: 'flat',
};

export const stopOneOffService: PeerService<{ readonly app: AppId; readonly name: string }> = {
  name: 'stop-one-off',
  request: z.object({ app: idShape<AppId>(), name: z.string() }),
  reply: anyReply,
};

/**
 * Starts the dyno on the first reachable peer, calling `here` if that is this peer. Once a request has been sent, no
 * other peer is tried, because the dyno may have started.
 */
export async function startOnFirst(
  mesh: Pick<Mesh, 'open' | 'nameOf' | 'self'>,
  peers: readonly PeerId[],
  request: RemoteRequest,
  here: () => Promise<OneOff>,
): Promise<OneOff> {
  let reason: unknown = new PlatformError('no_capacity', 'No host can run this dyno');
  for (const peer of peers) {
    if (peer === mesh.self) return here();
    try {
      return await startAt(mesh, peer, request);
    } catch (error) {
      if (!(error instanceof PeerUnreachable)) throw error;
      reason = error;
    }
  }
  throw reason;
}

/** For an attached dyno, the channel stays open to carry the attach frames. */
async function startAt(mesh: AskingMesh, peer: PeerId, request: RemoteRequest): Promise<OneOff> {
  const { reply, channel } = await openStream(mesh, peer, oneOffService, request, {
    withinMs: ONE_OFF_START_MS,
  });
  const isAttached = request.request.attach !== null;
  if (!isAttached) channel.destroy();
  return { ...reply, peer, attach: isAttached ? channel : null };
}

export function serveOneOffs(
  mesh: Pick<Mesh, 'serve'>,
  start: (request: RemoteRequest) => Promise<OneOff>,
): void {
  serveStream(mesh, oneOffService, async (request) => {
    const { peer: _, attach, ...reply } = await start(request);
    return { reply, both: attach };
  });
}
