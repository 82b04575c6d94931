/** The fields that an import reads, as in Heroku's published schema. Fields of newer versions are optional. */
import { z } from 'zod';

export const identified = z.object({ id: z.string() });
export const named = z.object({ name: z.string() });
const user = z.object({ email: z.string() });

export const app = z.object({
  id: z.string(),
  name: z.string(),
  acm: z.boolean().nullish(),
  maintenance: z.boolean(),
  stack: named,
  generation: z.union([z.string(), named.transform(({ name }) => name)]).nullish(),
  space: named.nullish(),
  team: named.nullish(),
  web_url: z.string().nullish(),
  internal_routing: z.boolean().nullish(),
});

export const inboundRuleset = z.object({
  rules: z.object({ action: z.string(), source: z.string() }).array(),
});

export const release = z.object({
  id: z.string(),
  version: z.int(),
  created_at: z.string(),
  description: z.string(),
  status: z.string(),
  current: z.boolean(),
  /** Only from Kith. */
  fallback: z.object({ current: z.boolean().optional() }).optional(),
  user: user.nullish(),
  slug: identified.nullish(),
  oci_image: identified.nullish(),
  artifacts: z.object({ type: z.string(), id: z.string().nullish() }).array().nullish(),
});

export const configInUse = z.object({
  vars: z.record(z.string(), z.string()),
  unused: z.object({ name: z.string() }).array(),
});

export const image = z.object({
  commit: z.string().nullish(),
  buildpacks: z.object({ id: z.string().nullish() }).array().nullish(),
});

export const slug = z.object({
  id: z.string(),
  blob: z.object({ url: z.string() }),
  checksum: z.string().nullish(),
  commit: z.string().nullish(),
  process_types: z.record(z.string(), z.string()),
});

export const build = z.object({
  id: z.string(),
  buildpacks: z.object({ url: z.string() }).array().nullish(),
  release: identified.nullish(),
  slug: z.object({ id: z.string().nullable() }).nullish(),
  source_blob: z.object({
    url: z.string().nullish(),
    checksum: z.string().nullish(),
    version: z.string().nullish(),
  }),
});

export const formation = z.object({
  type: z.string(),
  quantity: z.int(),
  size: z.string().nullish(),
  dyno_size: named.partial().nullish(),
});

export const addon = z.object({ id: z.string(), name: z.string(), app: named, plan: named });
export const attachment = z.object({
  name: z.string(),
  namespace: z.string().nullish(),
  app: named,
  addon: addon.omit({ plan: true }),
});

export const config = z.record(z.string(), z.string().nullable());
export const buildpack = z.object({ ordinal: z.int(), buildpack: z.object({ url: z.string() }) });
export const domain = z.object({ hostname: z.string(), kind: z.string() });
export const drain = z.object({ url: z.string(), addon: named.partial().nullish() });
export const collaborator = z.object({ user, permissions: named.array().nullish() });
export const feature = z.object({ name: z.string(), enabled: z.boolean() });
export const coupling = z.object({ app: identified, pipeline: identified, stage: z.string() });
export const webhook = z.object({ url: z.string() });
export const dyno = z.object({ id: z.string(), type: z.string(), state: z.string() });

export type App = z.infer<typeof app>;
export type Release = z.infer<typeof release>;
export type Slug = z.infer<typeof slug>;
export type Image = z.infer<typeof image>;
export type Attachment = z.infer<typeof attachment>;
export type Build = z.infer<typeof build>;
