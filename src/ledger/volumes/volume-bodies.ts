import { z } from 'zod';
import type { AddonId, BackupId, VolumeId } from '../../ids.ts';
import { UUID, app, blob, bytes, count, matching, name, peer, processType, text } from '../body-fields.ts';
import type { BodySchemas } from '../body-fields.ts';
import type { VolumeBody } from './volume-types.ts';
import type { Roles } from './roles-types.ts';
import { isPlainPath } from '../../lib/limits/mount-paths.ts';

const volume = matching<VolumeId>(UUID);
/** Restricted because it is used in directory names. */
const copy = matching<string>(/^[0-9a-f]{16}$/);
const place = z.object({ peer, copy });
const backup = matching<BackupId>(/^[0-9a-f]{8}$/);
const used = z.object({ id: text(100), at: count }).nullable();
const database = z.object({
  addon: matching<AddonId>(UUID),
  dump: used,
  stage: z.enum(['waiting', 'loaded', 'open']),
});
const recovery = z.object({ files: used, databases: z.array(database) }).optional();
const awaited = z
  .object({ bytes: count, backups: z.array(z.object({ run: text(100), file: text(100) })) })
  .optional();
const progress = z.union([z.literal('locked'), database]).optional();
const handover = z
  .union([
    z.object({ cause: z.literal('switch') }),
    z.object({
      cause: z.enum(['failover', 'forced']),
      asOf: count,
      isFenced: z.literal(true).exactOptional(),
    }),
  ])
  .optional();
const seat = z.object({ peer, copy, slot: z.literal([1, 2]) });

export const rolesShape: z.ZodType<Roles> = z.object({
  term: count,
  founder: copy,
  version: count,
  epoch: count,
  cause: z.enum(['start', 'switch', 'failover', 'forced']),
  primary: seat,
  follower: seat.nullable(),
  isInSync: z.boolean(),
  witness: peer.nullable(),
  former: z.object({ peer, copy }).nullable().exactOptional(),
  lapsedVersion: z.number().int().min(0).exactOptional(),
  waitMs: count.exactOptional(),
  isEarly: z.boolean().exactOptional(),
  failedWish: text(100).exactOptional(),
  overruled: z.array(copy).max(100),
});

export const mirrorWishShape = z.object({
  isOn: z.boolean(),
  peer: peer.nullable(),
  failover: z.enum(['manual', 'auto']),
  inherits: z.enum(['all', 'failover']).exactOptional(),
});

export const volumeBodies: BodySchemas<VolumeBody> = {
  'volume.create': z.object({
    app,
    volume,
    name,
    place,
    links: z.array(text(1_000).refine(isPlainPath)).max(100).exactOptional(),
  }),
  'volume.mount': z.object({
    app,
    volume,
    mount: z.object({ type: processType, path: text(1_000) }).nullable(),
  }),
  'volume.share': z.object({
    app,
    type: processType,
    path: text(1_000),
    from: z.object({ owner: app, volume, isReadOnly: z.boolean() }).nullable(),
  }),
  'volume.hold': z.object({ app, volume, why: z.enum(['move', 'backup', 'restore']).nullable() }),
  'volume.move': z.object({
    app,
    volume,
    to: place,
    from: place,
    recovery,
    awaited,
    handover,
    cause: z.string().max(50).optional(),
    isEcho: z.literal(true).optional(),
  }),
  'volume.ready': z.object({ app, volume, copy, progress }),
  'volume.backup': z.object({
    app,
    volume,
    backup,
    kept: z
      .object({ peer, archive: blob, bytes: count, isForPoint: z.literal(true).exactOptional() })
      .nullable(),
  }),
  'volume.replicate': z.object({
    app,
    volume,
    wish: z.object({
      engine: z.enum(['postgresql', 'redis']),
      isOn: z.boolean(),
      peer: peer.nullable(),
      secret: bytes,
    }),
  }),
  'volume.roles': z.object({ app, volume, base: text(100), roles: rolesShape }),
  'volume.mirror': z.object({
    app,
    volume,
    wish: mirrorWishShape,
  }),
  'volume.mirror-roles': z.object({ app, volume, base: text(100), roles: rolesShape }),
  'volume.silence': z.object({ app, volume, isSilenced: z.boolean() }),
  'volume.home': z.object({
    app,
    volume,
    home: z.object({
      peer,
      cause: z.enum(['chosen', 'found', 'failed', 'returned']),
      failures: z.object({ count, at: count, stay: text(100) }).exactOptional(),
    }),
  }),
  'volume.destroy': z.object({ app, volume, copies: z.array(copy).exactOptional() }),
};
