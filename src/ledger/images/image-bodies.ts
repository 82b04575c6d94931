import { z } from 'zod';
import type { ReleaseId } from '../../ids.ts';
import {
  app,
  bytes,
  matching,
  opId,
  processType,
  text,
  user,
  UUID,
  type BodySchemas,
} from '../body-fields.ts';
import type { DataId } from '../restore-points/point-types.ts';
import type { ImageBody, ImageOrigin } from './image-types.ts';

const image = text(1_000);

export const imageOrigin: z.ZodType<ImageOrigin> = z.object({
  image,
  digest: text(200),
  commands: z.record(processType, text(32_768).nullable()),
  volumes: z.array(text(1_000)).exactOptional(),
  version: text(100).exactOptional(),
  built: text(100).exactOptional(),
});

export const imageBodies: BodySchemas<ImageBody> = {
  'image.registry': z.object({
    host: text(300),
    owner: user.nullable(),
    access: z
      .object({
        login: z.object({ username: text(255), password: bytes }).nullable(),
        ca: text(32_768).nullable(),
        isPlainHttp: z.boolean(),
      })
      .nullable(),
  }),
  'image.trial': z.object({
    app,
    trial: z.object({
      request: text(200),
      from: matching<ReleaseId>(/^\w{1,200}$/),
      point: text(200).exactOptional(),
      restores: z.array(matching<DataId>(UUID)).exactOptional(),
      hasServed: z.literal(true).exactOptional(),
      backups: z.array(opId),
      state: z.enum(['watching', 'kept', 'restoring', 'undone']),
      notes: z.array(text(1_000)),
    }),
  }),
  'image.updates': z.object({
    app,
    updates: z
      .object({
        image,
        isAutomatic: z.boolean(),
        backsUp: z.boolean(),
        savesPoint: z.literal(true).exactOptional(),
        user,
      })
      .nullable(),
  }),
};
