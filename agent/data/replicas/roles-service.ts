import { z } from 'zod';
import type { PeerId } from '../../../src/ids.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';
import { idShape } from '../../lib/peer-service/shapes.ts';
import { refFields, voteRequest } from '../lib/roles/vote-shapes.ts';

const request = z.discriminatedUnion('do', [
  voteRequest,
  z.object({ do: z.literal('switch'), ...refFields, to: idShape<PeerId>() }),
  z.object({ do: z.literal('force'), ...refFields }),
  z.object({ do: z.literal('check'), ...refFields }),
]);

export type RolesRequest = z.infer<typeof request>;

export const rolesService: PeerService<RolesRequest> = { name: 'roles', request, reply: anyReply };
