import { z } from 'zod';
import type { AppId, PeerId, VolumeId } from '../../../../src/ids.ts';
import { rolesShape } from '../../../../src/ledger/volumes/volume-bodies.ts';
import type { Votes } from '../../../../src/data/roles/ballot.ts';
import { idShape } from '../../../lib/peer-service/shapes.ts';

const ballot = z.object({ round: z.number().int().min(1), peer: idShape<PeerId>() });

export const votesShape: z.ZodType<Votes> = z.object({
  roles: rolesShape,
  promised: ballot.nullable(),
  accepted: z.object({ ballot, next: rolesShape }).nullable(),
  confirmed: z.number().min(0).exactOptional(),
});

export const refFields = { app: idShape<AppId>(), volume: idShape<VolumeId>() };

export const voteRequest = z.object({
  do: z.literal('vote'),
  ...refFields,
  base: z.string().max(100),
  message: z.object({
    kind: z.enum(['ask', 'prepare', 'accept', 'tell']),
    votes: votesShape,
    hasStopped: z.literal(true).exactOptional(),
  }),
});
