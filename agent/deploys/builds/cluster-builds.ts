import type { Logger } from 'pino';
import { z } from 'zod';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { Builds, ClusterBuilds, PendingBuild } from '../../../src/interfaces/builds.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { assertNever } from '../../../src/step.ts';
import { askPeer, openStream } from '../../lib/peer-service/ask.ts';
import { serve, serveStream } from '../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';

/** Short, so that a slow peer does not delay a list of builds. It probably has none to add. */
const ASK_MS = 1_500;
const OPEN_MS = 5_000;
const PURGE_MS = 30_000;

const asked = z.discriminatedUnion('ask', [
  z.object({ ask: z.literal('pending'), app: z.string() }),
  z.object({ ask: z.literal('knows'), build: z.string() }),
  z.object({ ask: z.literal('stop'), build: z.string(), user: z.string() }),
  z.object({ ask: z.literal('purge'), app: z.string() }),
]);
const pendingBuilds = z.array(
  z.object({
    build: z.string(),
    status: z.literal('pending'),
    commit: z.string().nullable(),
    buildpacks: z.array(z.string()),
    output: z.null(),
    release: z.null(),
    user: z.string(),
    createdAt: z.number(),
    updatedAt: z.number(),
  }),
);

const buildsService: PeerService<z.infer<typeof asked>> = {
  name: 'builds',
  request: asked,
  reply: anyReply,
};
const outputService: PeerService<{ readonly build: string }> = {
  name: 'build-output',
  request: z.object({ build: z.string() }),
  reply: anyReply,
  replyFormat: 'none',
};

export type ClusterBuildsParts = {
  readonly local: Pick<Builds, 'pending' | 'output' | 'stop' | 'purgeCache'>;
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'>;
  /** Other peers that are alive. */
  readonly others: () => readonly PeerId[];
  readonly log: Logger;
};

/** Serves this peer's running builds to other peers, and gives access to theirs. */
export function openClusterBuilds(parts: ClusterBuildsParts): ClusterBuilds {
  const { local, mesh } = parts;
  serve(mesh, buildsService, (request) => answer(local, request));
  serveStream(mesh, outputService, ({ build }) => {
    const out = local.output(build);
    if (out === null) throw new PlatformError('not_found', 'This peer is not running that build');
    return { reply: null, out };
  });
  return {
    async underWay(app) {
      const elsewhere = await askAll(parts, { ask: 'pending', app }, ASK_MS);
      const theirs = elsewhere.flatMap(({ value }) => pendingBuilds.safeParse(value).data ?? []);
      return [...local.pending(app), ...theirs];
    },
    async read(build, signal) {
      const here = local.output(build);
      if (here !== null) return here;
      const elsewhere = await askAll(parts, { ask: 'knows', build }, ASK_MS);
      const holder = elsewhere.find(({ value }) => value === true);
      if (holder === undefined) return null;
      const options = { withinMs: OPEN_MS, signal };
      return (await openStream(mesh, holder.peer, outputService, { build }, options)).channel;
    },
    async cancel(build, user) {
      if (local.stop(build, user)) return true;
      const elsewhere = await askAll(parts, { ask: 'stop', build, user }, ASK_MS);
      return elsewhere.some(({ value }) => value === true);
    },
    async purgeCaches(app) {
      await Promise.all([local.purgeCache(app), askAll(parts, { ask: 'purge', app }, PURGE_MS)]);
    },
  };
}

async function answer(local: ClusterBuildsParts['local'], request: z.infer<typeof asked>): Promise<unknown> {
  switch (request.ask) {
    case 'pending':
      return local.pending(request.app as AppId) satisfies readonly PendingBuild[];
    case 'knows': {
      const output = local.output(request.build);
      output?.destroy();
      return output !== null;
    }
    case 'stop':
      return local.stop(request.build, request.user);
    case 'purge':
      await local.purgeCache(request.app as AppId);
      return true;
    default:
      return assertNever(request);
  }
}

/** Queries all other peers in parallel, because only the peer that runs a build knows about it. */
async function askAll(
  { mesh, others, log }: ClusterBuildsParts,
  request: z.infer<typeof asked>,
  withinMs: number,
): Promise<readonly { readonly peer: PeerId; readonly value: unknown }[]> {
  const answers = await Promise.all(
    others().map(async (peer) => {
      try {
        return [{ peer, value: await askPeer(mesh, peer, buildsService, request, { withinMs }) }];
      } catch (err) {
        log.debug({ peer, ask: request.ask, err }, 'builds request to peer failed');
        return [];
      }
    }),
  );
  return answers.flat();
}
