import { z } from 'zod';
import { anywhere, type Area } from '../area.ts';
import { count, name, opId } from '../body-fields.ts';
import { endIssued, revokeInvite, sweepIssued } from './decide-issued.ts';
import { PASSES_PER_OP_MAX } from './ending-drafts.ts';
import { applyEnding } from './fold-issued.ts';
import type { IssuedBody, IssuedCommand } from './issued-types.ts';

export const issuedArea: Area<IssuedBody, IssuedCommand> = {
  bodies: {
    'issued.end': z.object({ passes: z.array(opId).max(PASSES_PER_OP_MAX), seen: z.record(name, count) }),
  },
  folds: { 'issued.end': ({ issued }, op, body) => ({ issued: applyEnding(issued, op, body) }) },
  commands: {
    'issued.end': { home: anywhere, decide: endIssued },
    'invite.revoke': { home: anywhere, decide: revokeInvite },
    'issued.sweep': { home: anywhere, decide: sweepIssued },
  },
};
