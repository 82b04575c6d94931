import { z } from 'zod';
import type { ReleaseId } from '../../ids.ts';
import { app, configKey, count, matching, name, text, type BodySchemas } from '../body-fields.ts';
import { slug } from '../releases/release-bodies.ts';
import { STAGES, type OrderedBody } from './ordered-types.ts';
import { setting } from './setting.ts';

const settings = z.array(setting);
const reason = text(2_000).nullable();
const owned = z.object({ settings, vars: z.array(configKey) });
const fallback = z.object({
  release: matching<ReleaseId>(/^[a-z2-7]{52}$/).nullable(),
  label: name.nullable(),
  settings,
  owned,
});
const attempt = z.object({
  mark: name.nullable(),
  previous: name.nullable(),
  stage: z.enum(STAGES),
  request: name,
  isRetry: z.literal(true).exactOptional(),
  retries: count.exactOptional(),
  keepsCode: z.literal(true).exactOptional(),
  later: settings,
  fallback: fallback.nullable(),
  reason,
});
const adoption = z.object({
  vars: z.array(configKey),
  news: z.object({ after: name.nullable(), replaced: z.array(configKey) }).nullable(),
});
const record = z.object({
  site: name,
  source: app,
  name: name.exactOptional(),
  isChecked: z.boolean().exactOptional(),
  isStrict: z.boolean().exactOptional(),
  aliases: z.array(z.object({ label: name, request: name })).exactOptional(),
  stuck: name.exactOptional(),
  adoption: adoption.exactOptional(),
  revision: count,
  staged: z.object({ mark: name, slug: slug.nullable(), reason }).nullable(),
  attempt: attempt.nullable(),
  owned,
  copies: z.record(name, z.enum(['manual', 'auto'])),
});

export const orderedBodies: BodySchemas<OrderedBody> = { 'app.ordered': z.object({ app, record }) };
