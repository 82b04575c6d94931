import { z } from 'zod';
import type { SetupId } from '../../ids.ts';
import { SCOPES } from '../../rights.ts';
import {
  UUID,
  app,
  blob,
  bytes,
  configKey,
  count,
  matching,
  name,
  pipeline,
  text,
  user,
  type BodySchemas,
} from '../body-fields.ts';
import { CONSENT_KINDS, type SetupBody } from './setup-types.ts';

const setup = matching<SetupId>(UUID);

/** Size limits for a setup's failure report. An app.json can have more errors than fit. */
export const REASON_CHARS_MAX = 2_000;
export const ERROR_CHARS_MAX = 1_000;
export const ERRORS_MAX = 100;

export const setupBodies: BodySchemas<SetupBody> = {
  'setup.create': z.object({
    app,
    setup,
    build: name,
    source: blob,
    version: text(200).nullable(),
    env: z.record(configKey, bytes),
    buildpacks: z.array(text(2_000)).max(100).nullable(),
    review: z.object({ pipeline, branch: text(500), prNumber: count.nullable() }).nullable(),
    rights: z
      .object({ scopes: z.array(z.enum(SCOPES)), allow: z.array(z.enum(CONSENT_KINDS)) })
      .exactOptional(),
    user,
  }),
  'setup.settle': z.object({
    app,
    setup,
    status: z.enum(['succeeded', 'failed']),
    reason: text(REASON_CHARS_MAX).nullable(),
    manifestErrors: z.array(text(ERROR_CHARS_MAX)).max(ERRORS_MAX),
    warnings: z.array(text(ERROR_CHARS_MAX)).max(ERRORS_MAX).exactOptional(),
    postdeploy: z.object({ exitCode: z.number().int().nullable(), output: text(100_000) }).nullable(),
  }),
};
