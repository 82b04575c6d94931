import { z } from 'zod';
import type { DynoId, PeerId } from '../../src/ids.ts';
import { hasPatchWork } from '../../src/peer/patches/has-patch-work.ts';
import { UNTIL_STUCK } from '../lib/chores/chore-types.ts';
import { askPeer } from '../lib/peer-service/ask.ts';
import { serve } from '../lib/peer-service/serve.ts';
import type { PeerService } from '../lib/peer-service/service.ts';
import type { AllServices } from './user-services.ts';

const ASK_MS = 5_000;

const busyAddons: PeerService<object, { readonly addons: readonly string[] }> = {
  name: 'busy-addons',
  request: z.object({}),
  reply: z.object({ addons: z.array(z.string()) }),
};

/** Brings this host's dynos onto each new stack image. */
export function keepPatched(
  agent: AllServices,
  askFrontPage: (peer: PeerId, dyno: DynoId) => Promise<number | null>,
): void {
  const { loop, localPeer, mesh, addons, backups, dynos, chores } = agent;
  serve(mesh, busyAddons, () => Promise.resolve({ addons: addons.busy() }));
  const jobs = async (): Promise<readonly string[]> => {
    const others = localPeer.peers().filter(({ peer, verdict }) => peer !== mesh.self && verdict === 'alive');
    const [running, ...replies] = await Promise.all([
      backups.running(),
      ...others.map(({ peer }) => askPeer(mesh, peer, busyAddons, {}, { withinMs: ASK_MS })),
    ]);
    return [
      ...running.map(({ schedule }) => schedule),
      ...addons.busy(),
      ...replies.flatMap((reply) => reply.addons),
    ];
  };
  chores.keep({
    name: 'bring dynos onto the new stack',
    watch: () => [loop.state.fold.view, loop.state.dynos],
    isDue: () => hasPatchWork(loop.state),
    withinMs: UNTIL_STUCK,
    run: async (signal) =>
      (await import('../peer/dyno-patches.ts')).patchDynos(
        {
          ...agent,
          jobs,
          ask: (dyno) => askFrontPage(mesh.self, dyno),
          prepare: (slot) => dynos.prepareAhead(slot),
        },
        signal,
      ),
  });
}
