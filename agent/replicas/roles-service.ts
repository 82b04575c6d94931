import { z } from 'zod';
import type { AppId, PeerId, VolumeId } from '../../src/ids.ts';
import { rolesShape } from '../../src/ledger/volumes/volume-bodies.ts';
import type { Votes } from '../../src/roles/ballot.ts';
import { anyReply, type PeerService } from '../lib/peer-service/service.ts';
import { idShape } from '../lib/peer-service/shapes.ts';

const ballot = z.object({ round: z.number().int().min(1), peer: idShape<PeerId>() });

export const votesShape: z.ZodType<Votes> = z.object({
  roles: rolesShape,
  promised: ballot.nullable(),
  accepted: z.object({ ballot, next: rolesShape }).nullable(),
});

const ref = { app: idShape<AppId>(), volume: idShape<VolumeId>() };
const message = z.object({ kind: z.enum(['ask', 'prepare', 'accept', 'tell']), votes: votesShape });
const request = z.discriminatedUnion('do', [
  z.object({ do: z.literal('vote'), ...ref, base: z.string().max(100), message }),
  z.object({ do: z.literal('switch'), ...ref, to: idShape<PeerId>() }),
  z.object({ do: z.literal('force'), ...ref }),
]);

export type RolesRequest = z.infer<typeof request>;

export const rolesService: PeerService<RolesRequest> = { name: 'roles', request, reply: anyReply };
