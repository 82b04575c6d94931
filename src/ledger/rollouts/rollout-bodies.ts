import { z } from 'zod';
import { frozenApp } from '../../sites/apps/app-settings.ts';
import { offeredStacks, shipment } from '../../sites/files/shipment.ts';
import { kithPackages } from '../../sites/upgrades/upgrade-part.ts';
import {
  app,
  bytes,
  configKey,
  count,
  name,
  opId,
  processType,
  text,
  type BodySchemas,
} from '../body-fields.ts';
import { REASON_LENGTH_MAX, type RolloutBody } from './rollout-types.ts';

const subject = z.union([app, z.enum(['kith', 'stack'])]);
const sites = z.array(name);

const progress = z.discriminatedUnion('tag', [
  z.object({ tag: z.literal('rolling'), wave: count, upTo: name }),
  z.object({ tag: z.literal('halted'), site: name, reason: text(REASON_LENGTH_MAX), kept: sites }),
  z.object({ tag: z.literal('done') }),
]);

export const rolloutBodies: BodySchemas<RolloutBody> = {
  'rollout.plan': z.object({
    subject,
    plan: z.object({
      isOn: z.boolean(),
      to: sites.nullable(),
      first: sites,
      skip: sites,
      at: text(200).nullable(),
      waitSeconds: count,
      quantities: z.record(processType, count),
      attempt: count,
      alwaysGoesBack: z.boolean().optional(),
      holds: z.record(name, opId).optional(),
    }),
  }),
  'rollout.vars': z.object({ subject, site: name, config: z.record(configKey, bytes.nullable()) }),
  'rollout.begin': z.object({
    subject,
    edition: z.object({
      number: count,
      label: text(100),
      mark: text(100),
      content: z.discriminatedUnion('tag', [
        z.object({ tag: z.literal('app'), frozen: frozenApp, shipment }),
        z.object({ tag: z.literal('kith'), packages: kithPackages }),
        z.object({ tag: z.literal('stack'), images: offeredStacks }),
      ]),
      first: sites,
      held: z.array(z.object({ edition: opId, sites })),
      returnsTo: z.array(text(100)).optional(),
    }),
    progress,
  }),
  'rollout.step': z.object({ subject, edition: opId, progress }),
};
