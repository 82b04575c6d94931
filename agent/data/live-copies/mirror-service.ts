import { z } from 'zod';
import type { OpId, PeerId } from '../../../src/ids.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';
import { refFields, voteRequest } from '../lib/roles/vote-shapes.ts';
import { mirrorWishShape } from '../../../src/ledger/volumes/volume-bodies.ts';
import { idShape } from '../../lib/peer-service/shapes.ts';

/** The reply to counts from a peer that the holder does not know as the writer. */
export const UNEXPECTED = 'unexpected';

export const peerShape = z.custom<PeerId>((id) => typeof id === 'string');
export const lineageShape = z
  .array(z.object({ source: z.string(), to: peerShape, count: z.number().int().min(0) }))
  .readonly();

const feedCount = z.object({
  volume: refFields.volume.refine((id) => /^[0-9a-f-]{36}$/.test(id)),
  source: z.string(),
  count: z.number().int().min(0),
  /** A holder whose own disk went back has not caught up with this count yet. */
  isBeforeRound: z.boolean().exactOptional(),
  /** From before the round. */
  lineage: lineageShape.exactOptional(),
});
export type FeedCount = Readonly<z.infer<typeof feedCount>>;

const request = z.discriminatedUnion('do', [
  voteRequest,
  /** `refresh`, `mend` and `verify` go to the writer, `promote` to the holder, and `prepare` to the target of a move. */
  z.object({ do: z.enum(['refresh', 'mend', 'verify', 'promote', 'prepare']), ...refFields }),
  /** To the holder. See `Mirrors.wishAt`. */
  z.object({ do: z.literal('wish'), ...refFields, wish: mirrorWishShape, after: idShape<OpId>().nullable() }),
  /** From a former holder. Fails with `conflict` if the writer's files are older than its mirror, or returns their lineage. */
  feedCount.extend({ do: z.literal('reached') }),
  z.object({ do: z.literal('count'), counts: z.array(feedCount).readonly() }),
]);

export type MirrorRequest = z.infer<typeof request>;

export const mirrorService: PeerService<MirrorRequest> = { name: 'mirror-roles', request, reply: anyReply };
