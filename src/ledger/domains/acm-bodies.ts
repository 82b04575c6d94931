import { z } from 'zod';
import { app, bytes, name, text, type BodySchemas } from '../body-fields.ts';
import type { AcmBody } from './acm-types.ts';

/**
 * Token and key authorization are used verbatim in HTTP, so their characters are restricted (RFC 8555, section 8.1).
 */
const token = z.string().regex(/^[A-Za-z0-9_-]{1,128}$/);
const authorization = z.string().regex(/^[A-Za-z0-9_.-]{1,256}$/);

/** Limit on open challenges per domain. There is normally one, or two if two peers both take the duty. */
export const CHALLENGES_MAX = 4;

/** Schemas of the ops for automatic certificates. */
export const acmBodies: BodySchemas<AcmBody> = {
  'acme.set': z.object({
    directory: text(2_000),
    email: text(320).nullable(),
    ca: text(65_536).nullable(),
    key: bytes,
  }),
  'acm.set': z.object({ app, on: z.boolean() }),
  'acme.challenge': z.object({
    app,
    domain: name,
    challenges: z.array(z.object({ token, authorization, expiresAt: z.number() })).max(CHALLENGES_MAX),
  }),
  'acm.fail': z.object({
    app,
    domain: name,
    failure: z
      .object({
        reason: text(1_000),
        status: z.enum(['failing', 'failed']),
        notBefore: z.number().nullable(),
      })
      .nullable(),
  }),
};
