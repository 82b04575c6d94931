import { z } from 'zod';
import { blob, bytes, count, name, peer, text, type BodySchemas } from '../body-fields.ts';
import type { ClusterBody } from './cluster-types.ts';

const packages = z.object({ count, first: z.array(text(255)) });

export const clusterBodies: BodySchemas<ClusterBody> = {
  'cluster.found': z.object({
    name,
    caCert: text(65_536),
    caKey: bytes,
    safeguards: z.array(name).optional(),
    format: count.exactOptional(),
  }),
  'cluster.format': z.object({ format: count }),
  'member.admit': z.object({
    peer,
    invite: name.nullable(),
    name,
    isAfterPorts: z.literal(true).exactOptional(),
  }),
  'member.remove': z.object({ peer, cut: z.record(text(64), z.number().int().min(-1)) }),
  'stack.set': z.object({
    name,
    arch: text(32),
    blob,
    bytes: count,
    changes: packages.optional(),
    madeAt: count.exactOptional(),
    earlier: z.array(blob).optional(),
  }),
  'stack.check': z.object({
    arch: text(32),
    check: z.object({
      blob,
      state: z.enum(['due', 'current', 'changed', 'failed']),
      isAsked: z.boolean(),
      attempts: count,
      last: z.object({ peer, at: z.number() }).nullable(),
      succeededAt: z.number().nullable(),
      held: packages,
      tried: z.array(peer),
      failures: count,
      cause: text(1_000).nullable(),
    }),
  }),
  'stack.order': z.object({
    order: z
      .object({ id: text(64), stacks: z.array(text(64)), replaces: z.array(blob), base: text(255) })
      .nullable(),
  }),
  'network.allow': z.object({ network: text(100), isAllowed: z.boolean() }),
};
