import { z } from 'zod';
import type { DynoUsage } from '../../src/lib/reports/dyno-usage.ts';
import type { AppId, DynoId } from '../../src/ids.ts';
import type { PeerStatus } from '../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import { askPeer, type AskingMesh } from '../lib/peer-service/ask.ts';
import { serve } from '../lib/peer-service/serve.ts';
import type { PeerService } from '../lib/peer-service/service.ts';
import { idShape } from '../lib/peer-service/shapes.ts';
import type { UsageWatch } from './usage-watch.ts';

/** Short because a user is waiting. Slower peers are omitted. */
const ANSWER_MS = 2_500;

const amount = z.number().min(0);
const replyShape = z
  .array(
    z.object({
      dyno: idShape<DynoId>(),
      stats: z.object({
        rssMiB: amount,
        swapMiB: amount,
        cacheMiB: amount,
        cpuSeconds: amount,
        processes: amount,
      }),
      load: z.tuple([amount, amount, amount]),
      quotaMiB: amount,
    }),
  )
  .max(10_000);

const usageService: PeerService<{ readonly app: AppId }, readonly DynoUsage[]> = {
  name: 'dyno-usage',
  request: z.object({ app: idShape<AppId>() }),
  reply: replyShape,
};

/** Lets other peers request the resource usage of an app's dynos on this host. */
export function serveUsage(mesh: Pick<Mesh, 'serve'>, usage: UsageWatch): void {
  serve(mesh, usageService, ({ app }) => usage.of(app));
}

/** Collects an app's resource usage from every live peer that runs its dynos. Omits peers that time out. */
export async function usageEverywhere(
  mesh: AskingMesh & Pick<Mesh, 'self'>,
  peers: readonly PeerStatus[],
  usage: UsageWatch,
  app: AppId,
): Promise<readonly DynoUsage[]> {
  const holders = peers.filter(
    ({ peer, verdict, facts }) =>
      peer !== mesh.self &&
      verdict === 'alive' &&
      [...(facts?.dynos ?? []), ...(facts?.oneOffs ?? [])].some((dyno) => dyno.app === app),
  );
  const asked = holders.map(({ peer }) =>
    askPeer(mesh, peer, usageService, { app }, { withinMs: ANSWER_MS }),
  );
  const answers = await Promise.allSettled([usage.of(app), ...asked]);
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
}
