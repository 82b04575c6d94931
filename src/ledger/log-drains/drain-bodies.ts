import { z } from 'zod';
import type { LogDrainId } from '../../ids.ts';
import { UUID, addon, app, bytes, matching, text, type BodySchemas } from '../body-fields.ts';
import type { LogDrainBody } from './drain-types.ts';

const drain = matching<LogDrainId>(UUID);

export const logDrainBodies: BodySchemas<LogDrainBody> = {
  'drain.add': z.object({
    app,
    drain,
    token: text(100),
    url: bytes,
    addon: addon.nullable(),
    hasRules: z.literal(true).exactOptional(),
  }),
  'drain.remove': z.object({ app, drain }),
};
