import { z } from 'zod';
import { anywhere, type Area } from '../area.ts';
import { headsOf, writtenBy } from '../register.ts';
import type { LogRetentionBody, LogRetentionCommand } from './retention-types.ts';

export const logRetentionArea: Area<LogRetentionBody, LogRetentionCommand> = {
  bodies: { 'logs.retention': z.object({ hours: z.int().min(1) }) },
  folds: {
    'logs.retention': ({ logHours }, op, { hours }) => ({ logHours: writtenBy(op, logHours, hours) }),
  },
  commands: {
    'logs.retention': {
      home: anywhere,
      decide: ({ view, state }, { hours }) =>
        hours === view.logHours
          ? []
          : [{ parents: headsOf(state.logHours), body: { kind: 'logs.retention', hours } }],
    },
  },
};
