import { z } from 'zod';
import { unkeptDynos, type UnkeptDyno } from '../../../../src/api/data/unkept.ts';
import type { AppId, DynoId, PeerId, ProcessType, VolumeId } from '../../../../src/ids.ts';
import type { LocalPeer, PeerStatus } from '../../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../../src/interfaces/mesh.ts';
import type { KeepOrder, UnkeptFiles, Writer } from '../../../../src/interfaces/unkept-files.ts';
import { unkeptShape } from '../../../../src/peer/parsing/parse-facts.ts';
import { askPeer } from '../../../lib/peer-service/ask.ts';
import { serve } from '../../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../../lib/peer-service/service.ts';
import { idShape } from '../../../lib/peer-service/shapes.ts';
import { unlessLate } from '../../../lib/waiting/unless-late.ts';
import type { DataKeeper } from './data-keeper.ts';
import type { UnkeptWatch } from './unkept-watch.ts';
import type { DynoFate } from '../../../../src/api/data/ended-data.ts';
import { trashedShape } from '../../../lib/files/dyno-copy-note.ts';
import type { DynoTrash } from './dyno-trash.ts';
import { isPlainPath } from '../../../../src/lib/limits/mount-paths.ts';
import { UNKEPT_PATH_LENGTH_MAX } from '../../../../src/lib/reports/unkept-data.ts';
import { untilProbed } from '../../../lib/waiting/until-probed.ts';

const LOOK_MS = 10_000;
const ASK_MS = 30_000;
/** One round of the wait for a copy. */
const WAIT_MS = 5_000;
/** A command waits this long for a host with dynos of its app, and for one where they may have just ended. */
const [FATES_MS, OTHER_FATES_MS] = [8_000, 2_000];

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

const fetchService: PeerService<{ readonly copy: string }, boolean> = {
  name: 'unkept-fetch',
  request: z.object({ copy: z.string() }),
  reply: z.boolean(),
};

const fatesService: PeerService<
  { readonly app: AppId; readonly agoMs: number; readonly withinMs: number },
  readonly DynoFate[]
> = {
  name: 'unkept-fates',
  request: z.object({ app, agoMs: z.number().min(0), withinMs: z.number().min(0).max(FATES_MS) }),
  reply: z.array(
    trashedShape.extend({
      dyno,
      type: z.string(),
      index: z.int(),
      state: z.enum(['running', 'ended', 'displaced']),
      ageMs: z.number().optional(),
    }),
  ),
};

const hideService: PeerService<
  { readonly app: AppId; readonly type: string; readonly folder: string },
  readonly Writer[]
> = {
  name: 'unkept-hide',
  request: z.object({
    app,
    type: z.string(),
    folder: z.string().max(UNKEPT_PATH_LENGTH_MAX).refine(isPlainPath),
  }),
  reply: z.array(z.object({ peer: idShape<PeerId>(), dyno, index: z.int() })),
};

type Parts = {
  readonly mesh: Mesh;
  readonly localPeer: Pick<LocalPeer, 'peers' | 'when'>;
  readonly closing: AbortSignal;
  readonly watch: UnkeptWatch;
  readonly keeper: DataKeeper;
  readonly trash: DynoTrash;
};

/** Serves this host's watch and keeper to other peers, and reaches theirs. */
export function openUnkeptFiles({ mesh, localPeer, closing, watch, keeper, trash }: Parts): UnkeptFiles {
  async function hideHere(id: AppId, type: string, folder: string): Promise<readonly Writer[]> {
    const writers = await watch.writersAt(id, type, folder);
    for (const writer of writers) await trash.noteHidden(writer.dyno, folder);
    return writers;
  }
  const alive = (): readonly PeerStatus[] => localPeer.peers().filter(({ verdict }) => verdict === 'alive');
  serve(mesh, fatesService, (asked) => trash.fatesOf(asked.app, asked.agoMs, asked.withinMs));
  serve(mesh, hideService, (asked) => hideHere(asked.app, asked.type, asked.folder));
  serve(mesh, lookService, (asked) => watch.lookAt(asked.app));
  serve(mesh, keepService, (order) => keeper.accept(order).then(() => null));
  serve(mesh, fetchService, (asked) => trash.left.fetch(asked.copy, WAIT_MS));
  serve(mesh, waitService, (asked) => keeper.isKept(asked.volume, WAIT_MS));
  return {
    async look(id, withinMs = LOOK_MS) {
      const hosts = localPeer
        .peers()
        .filter(
          ({ verdict, facts }) =>
            verdict === 'alive' && facts?.dynos.some((each) => each.app === id) === true,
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
    async fates(id, agoMs) {
      const hosts = localPeer.peers().filter(({ facts }) => facts?.dynos.some((each) => each.app === id));
      await Promise.all(hosts.map(({ peer }) => untilProbed({ localPeer, closing }, peer)));
      const answers = alive().map(async (host): Promise<readonly DynoFate[]> => {
        const withinMs =
          host.facts?.dynos.some((each) => each.app === id) === true ? FATES_MS : OTHER_FATES_MS;
        const request = { app: id, agoMs, withinMs: withinMs / 2 };
        const asked =
          host.peer === mesh.self
            ? trash.fatesOf(id, agoMs, request.withinMs)
            : askPeer(mesh, host.peer, fatesService, request, { withinMs });
        const found = await unlessLate(asked, withinMs).catch(() => 'late' as const);
        return found === 'late' ? [] : found;
      });
      return (await Promise.all(answers)).flat();
    },
    async hide(id, type, folder) {
      const hosts = alive().filter((host) =>
        host.facts?.dynos.some((each) => each.app === id && each.type === type),
      );
      const answers = (folder.length > UNKEPT_PATH_LENGTH_MAX ? [] : hosts).map(async ({ peer }) => {
        const asked =
          peer === mesh.self
            ? hideHere(id, type, folder)
            : askPeer(mesh, peer, hideService, { app: id, type, folder }, { withinMs: LOOK_MS });
        const found = await unlessLate(asked, LOOK_MS).catch(() => 'late' as const);
        return found === 'late' ? [] : found;
      });
      return (await Promise.all(answers)).flat();
    },
    async fetch(peer, copy) {
      const isWhole = (): Promise<boolean> =>
        peer === mesh.self
          ? trash.left.fetch(copy, WAIT_MS)
          : askPeer(mesh, peer, fetchService, { copy }, { withinMs: ASK_MS });
      while (!(await isWhole())) continue;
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
