import { z } from 'zod';
import { unkeptDynos, type UnkeptDyno } from '../../../../src/api/data/unkept.ts';
import type { AppId, DynoId, PeerId, ProcessType, VolumeId } from '../../../../src/ids.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../../src/interfaces/mesh.ts';
import type { KeepOrder, UnkeptFiles } from '../../../../src/interfaces/unkept-files.ts';
import { FORMAT_WITH_DYNO_DATA } from '../../../../src/ledger/format.ts';
import { unkeptShape } from '../../../../src/peer/parsing/parse-facts.ts';
import { askPeer } from '../../../lib/peer-service/ask.ts';
import { serve } from '../../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../../lib/peer-service/service.ts';
import { idShape } from '../../../lib/peer-service/shapes.ts';
import { unlessLate } from '../../../lib/waiting/unless-late.ts';
import type { DataKeeper } from './data-keeper.ts';
import type { UnkeptWatch } from './unkept-watch.ts';

const LOOK_MS = 10_000;
const ASK_MS = 30_000;
/** One round of the wait for a copy. */
const WAIT_MS = 5_000;

const [app, dyno, volume] = [idShape<AppId>(), idShape<DynoId>(), idShape<VolumeId>()];

const lookService: PeerService<{ readonly app: AppId }, readonly UnkeptDyno[]> = {
  name: 'unkept-look',
  request: z.object({ app }),
  reply: z.array(
    z.object({
      peer: idShape<PeerId>(),
      dyno,
      app,
      type: idShape<ProcessType>(),
      index: z.int(),
      unkept: z.array(unkeptShape),
    }),
  ),
};

const keepService: PeerService<KeepOrder> = {
  name: 'unkept-keep',
  request: z.object({
    app,
    dyno,
    type: z.string(),
    parts: z.array(z.object({ volume, copy: z.string(), path: z.string(), data: unkeptShape })),
  }),
  reply: anyReply,
};

const waitService: PeerService<{ readonly volume: VolumeId }, boolean> = {
  name: 'unkept-wait',
  request: z.object({ volume }),
  reply: z.boolean(),
};

type Parts = {
  readonly mesh: Mesh;
  readonly localPeer: Pick<LocalPeer, 'peers'>;
  readonly watch: UnkeptWatch;
  readonly keeper: DataKeeper;
};

/** Serves this host's watch and keeper to other peers, and reaches theirs. */
export function openUnkeptFiles({ mesh, localPeer, watch, keeper }: Parts): UnkeptFiles {
  serve(mesh, lookService, (asked) => watch.lookAt(asked.app));
  serve(mesh, keepService, (order) => keeper.accept(order).then(() => null));
  serve(mesh, waitService, (asked) => keeper.isKept(asked.volume, WAIT_MS));
  return {
    async look(id, withinMs = LOOK_MS) {
      const hosts = localPeer
        .peers()
        .filter(
          ({ verdict, facts }) =>
            verdict === 'alive' &&
            (facts?.format ?? 1) >= FORMAT_WITH_DYNO_DATA &&
            facts?.dynos.some((each) => each.app === id) === true,
        );
      const answers = hosts.map(async (host) => {
        const asked =
          host.peer === mesh.self
            ? watch.lookAt(id)
            : askPeer(mesh, host.peer, lookService, { app: id }, { withinMs });
        const found = await unlessLate(asked, withinMs).catch(() => 'late' as const);
        return found === 'late' ? unkeptDynos([host]).filter((each) => each.app === id) : found;
      });
      return (await Promise.all(answers)).flat();
    },
    async keep(peer, order) {
      if (peer === mesh.self) await keeper.accept(order);
      else await askPeer(mesh, peer, keepService, order, { withinMs: ASK_MS });
    },
    async untilKept(peer, id) {
      const isKept = (): Promise<boolean> =>
        peer === mesh.self
          ? keeper.isKept(id, WAIT_MS)
          : askPeer(mesh, peer, waitService, { volume: id }, { withinMs: ASK_MS });
      while (!(await isKept())) continue;
    },
  };
}
