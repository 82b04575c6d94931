import { z } from 'zod';
import { del, get, json, patch, put } from '../endpoint.ts';
import { dynoSizeName, processType } from '../fields.ts';
import { dockerImage } from './registry.ts';
import { DEVICE_PATTERN, DEVICES_MAX } from '../../ledger/apps/placement-rules.ts';
import { AUTOSLEEP_SECONDS } from '../../ledger/apps/autosleep.ts';
import type { AutosleepResource } from '../dynos/autosleep.ts';
import type { FormationResource } from '../dynos/formation.ts';

/** `2`, `"2"`, or relative: `"+1"`, `"-1"`. */
const QUANTITY_RULE = 'must be a whole number like 2, or relative like "+1"';
const quantity = z.union(
  [z.int().min(0).max(10_000), z.string().regex(/^[+-]?\d{1,5}$/, QUANTITY_RULE)],
  QUANTITY_RULE,
);
const update = z.object({
  quantity: quantity.optional(),
  size: dynoSizeName.optional(),
  /** Heroku's newer form of `size`. */
  dyno_size: z.object({ id: z.string().nullish(), name: dynoSizeName.nullish() }).nullish().catch(null),
  docker_image: dockerImage.optional(),
});
const updates = z.array(update.extend({ type: processType }));
const device = z.string().max(255).regex(DEVICE_PATTERN, 'must be a path in /dev, such as /dev/ttyUSB0');
const MINUTES = { min: AUTOSLEEP_SECONDS.min / 60, max: AUTOSLEEP_SECONDS.max / 60 };
const AUTOSLEEP_RULE = `must be from ${MINUTES.min} to ${MINUTES.max} minutes, "off" or "auto"`;
const minutes = z.number().min(MINUTES.min, AUTOSLEEP_RULE).max(MINUTES.max, AUTOSLEEP_RULE);

export const formationEndpoints = {
  list: get('/apps/:app/formation', {
    title: 'List process types and how many dynos each has',
    needs: 'view',
    result: json<readonly FormationResource[]>(),
  }),
  updateAll: patch('/apps/:app/formation', {
    title: 'Scale several process types, or release their images',
    needs: 'operate',
    orNeeds: 'deploy',
    body: z.object({
      updates: updates.min(1).max(100),
      action: z
        .enum(['stop', 'start'])
        .optional()
        .describe('Kith extension: "stop" also pauses the jobs, and "start" ends that pause'),
    }),
    result: json<readonly FormationResource[]>(),
  }),
  info: get('/apps/:app/formation/:type', {
    title: 'Show a process type',
    needs: 'view',
    result: json<FormationResource>(),
  }),
  update: patch('/apps/:app/formation/:type', {
    title: 'Scale a process type, or release its image',
    needs: 'operate',
    orNeeds: 'deploy',
    body: update,
    result: json<FormationResource>(),
  }),
  autosleep: get('/kith/apps/:app/autosleep', {
    title: 'Show when an app sleeps',
    needs: 'view',
    result: json<AutosleepResource>(),
  }),
  setAutosleep: put('/kith/apps/:app/autosleep', {
    title: 'Set after how many minutes without a request an app sleeps',
    needs: 'operate',
    body: z.object({ setting: z.union([minutes, z.enum(['off', 'auto'])], AUTOSLEEP_RULE) }),
    result: json<AutosleepResource>(),
  }),
  singleton: put('/kith/apps/:app/formation/:type/singleton', {
    title: 'Set whether a process type is a singleton',
    needs: 'operate',
    body: z.object({ enabled: z.boolean() }),
    result: json<FormationResource>(),
  }),
  pin: put('/kith/apps/:app/formation/:type/pin', {
    title: 'Pin a process type to a peer; only admins may add devices',
    needs: 'operate',
    body: z.object({
      peer: z.string().min(1).max(256),
      devices: z.array(device).max(DEVICES_MAX).optional(),
    }),
    result: json<FormationResource>(),
  }),
  unpin: del('/kith/apps/:app/formation/:type/pin', {
    title: 'Unpin a process type',
    needs: 'operate',
    result: json<FormationResource>(),
  }),
};
