import { z } from 'zod';
import { anyReply, type PeerService } from '../lib/peer-service/service.ts';
import { refFields, voteRequest } from '../lib/roles/vote-shapes.ts';

const feedCount = z.object({
  volume: refFields.volume.refine((id) => /^[0-9a-f-]{36}$/.test(id)),
  source: z.string(),
  count: z.number().int().min(0),
  isBeforeRound: z.boolean().exactOptional(),
});

const request = z.discriminatedUnion('do', [
  voteRequest,
  /** `refresh`, `mend` and `verify` go to the writer, `promote` to the holder, and `prepare` to the target of a move. */
  z.object({ do: z.enum(['refresh', 'mend', 'verify', 'promote', 'prepare']), ...refFields }),
  /** From a former holder. Fails with `conflict` if the writer's files are older than its mirror. */
  feedCount.extend({ do: z.literal('reached') }),
  z.object({ do: z.literal('count'), counts: z.array(feedCount).readonly() }),
]);

export type MirrorRequest = z.infer<typeof request>;

export const mirrorService: PeerService<MirrorRequest> = { name: 'mirror-roles', request, reply: anyReply };
