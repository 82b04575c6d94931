import { z } from 'zod';
import { APP_NAME_PATTERN, type AppName } from '../../ids.ts';
import { app, blob, count, matching, name, peer, processType, request, text, user } from '../body-fields.ts';
import type { BodySchemas } from '../body-fields.ts';
import type { AppBody } from './app-types.ts';
import { DEVICE_PATTERN, DEVICES_MAX } from './placement-rules.ts';
import { layoutFields } from './layout.ts';
import { LOSS_LENGTH_MAX, LOSSES_MAX } from './trash/trash-types.ts';
import { givenChanges } from '../given.ts';

const appName = matching<AppName>(APP_NAME_PATTERN);
const entry = z.object({ id: app, name });

export const appBodies: BodySchemas<AppBody> = {
  'app.create': z.object({
    app,
    name: appName,
    owner: user,
    request,
    compresses: z.literal(true).exactOptional(),
    namesStack: z.literal(true).exactOptional(),
    copyOf: app.exactOptional(),
  }),
  'app.update': z.object({
    app,
    name: appName.exactOptional(),
    owner: user.exactOptional(),
    maintenance: z.boolean().exactOptional(),
    stack: text(64).exactOptional(),
    namesStack: z.literal(true).exactOptional(),
    features: z.record(name, z.boolean()).exactOptional(),
    given: givenChanges,
    isCopied: z.literal(true).exactOptional(),
  }),
  'app.destroy': z.object({
    app,
    project: entry.exactOptional(),
    copies: z.array(z.string().max(16)).exactOptional(),
  }),
  'app.restore': z.object({
    app,
    name: appName,
    entry,
    losses: z.array(text(LOSS_LENGTH_MAX)).max(LOSSES_MAX),
  }),
  'app.end': z.object({ app, mark: name }),
  'app.purge': z.object({ app }),
  'formation.scale': z.object({
    app,
    type: processType,
    quantity: count.max(100_000),
    size: text(64),
    sleeps: z.literal(true).exactOptional(),
    stopped: count.min(1).max(100_000).exactOptional(),
    beforeDeploy: z.object({ quantity: count.max(100_000), release: count }).exactOptional(),
    resumedAt: count.exactOptional(),
    user,
  }),
  'formation.autosleep': z.object({ app, after: z.union([count.min(1), z.enum(['off', 'auto'])]) }),
  'formation.restart': z.object({
    app,
    type: processType.nullable(),
    index: z.number().int().min(1).nullable(),
    user,
  }),
  'formation.singleton': z.object({ app, type: processType, on: z.boolean() }),
  'stack.footing': z.object({
    app,
    key: text(32),
    footing: z.object({
      proven: z.object({ id: blob, bytes: count }).exactOptional(),
      earlier: blob.exactOptional(),
      held: z
        .object({
          image: blob,
          mark: text(64),
          reason: text(1_000),
          isAsked: z.literal(true).exactOptional(),
        })
        .exactOptional(),
      move: z
        .object({
          from: z.object({ id: blob, bytes: count }),
          to: blob,
          at: z.number(),
          doneAt: z.number().exactOptional(),
        })
        .exactOptional(),
      waitsSince: z.number().exactOptional(),
      missed: blob.exactOptional(),
    }),
  }),
  'formation.pin': z.object({
    app,
    type: processType,
    pin: z
      .object({ peer, devices: z.array(z.string().max(255).regex(DEVICE_PATTERN)).max(DEVICES_MAX) })
      .nullable(),
  }),
  'layout.set': z.object({ app, layout: layoutFields.nullable() }),
  'buildpacks.set': z.object({ app, buildpacks: z.array(text(2_000)).max(100) }),
};
