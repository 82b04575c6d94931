import { z } from 'zod';
import type { BlobId } from '../../../src/ids.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { blobIdShape } from '../../lib/peer-service/shapes.ts';

export type BlobRequest = {
  readonly id: BlobId;
  readonly offset: number;
  /** Exclusive. */
  readonly end?: number;
  /** Asks the peer to verify its copy in the background, and to remove it if it is damaged. */
  readonly check?: boolean;
  /** Asks the peer to give way on the link. */
  readonly isPaced?: boolean;
};
export type BlobReply = { readonly size: number };

/** Replies with the size of the whole blob, then sends its bytes from `offset` on. */
export const blobService: PeerService<BlobRequest, BlobReply> = {
  name: 'blob',
  request: z.object({
    id: blobIdShape,
    offset: z.int().min(0),
    end: z.int().min(0).exactOptional(),
    check: z.boolean().exactOptional(),
    isPaced: z.boolean().exactOptional(),
  }),
  reply: z.object({ size: z.int().min(0) }),
  replyFormat: 'bare',
};
