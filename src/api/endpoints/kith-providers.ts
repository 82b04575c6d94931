import { z } from 'zod';
import { SETUP_STEPS, type SetupProgress } from '../../data/databases/setup/setup-types.ts';
import { del, get, json, patch, post, type Empty } from '../endpoint.ts';
import { configKey, envValue, label } from '../fields.ts';
import type { ProviderResource } from '../addons/provider.ts';

const httpUrl = z
  .string()
  .max(2_000)
  .refine((text) => /^https?:\/\//.test(text) && URL.canParse(text), 'must be an http or https URL')
  .refine(
    (text) => URL.parse(text)?.username === '' && URL.parse(text)?.password === '',
    'must not contain credentials; use the password field',
  );

/** The password allows setting config vars, so it must resist brute force. */
const PASSWORD_CHARS_MIN = 16;
const password = z
  .string()
  .min(PASSWORD_CHARS_MIN, {
    error: ({ input }) =>
      `must have at least ${PASSWORD_CHARS_MIN} characters, got ${typeof input === 'string' ? input.length : 0}. Generate one with \`openssl rand -hex 24\``,
  })
  .max(1_000);

const plan = z.union([
  label(100),
  z.object({
    name: label(100),
    human_name: label(100).optional(),
    description: label(1_000).optional(),
    /** Cents per month. */
    cents: z.number().int().min(0).max(100_000_000).optional(),
  }),
]);

/** Heroku's `addon-manifest.json`, extended with `plans`, which Heroku configures elsewhere. */
export const manifestBody = z.object({
  id: z.string().regex(/^[a-z][a-z0-9-]{1,48}[a-z0-9]$/, 'must be an id like "acme-redis"'),
  name: label(100).optional(),
  api: z.object({
    version: z.union([z.literal('3'), z.literal(3)], 'only version 3 of the Partner API is supported'),
    config_vars_prefix: z
      .string()
      .regex(/^[A-Z][A-Z0-9_]{0,60}$/)
      .optional(),
    config_vars: z.array(configKey).max(100),
    password,
    sso_salt: z.string().max(1_000).optional(),
    production: z.union([
      httpUrl.transform((base_url) => ({ base_url, sso_url: undefined })),
      z.object({ base_url: httpUrl, sso_url: httpUrl.optional() }),
    ]),
  }),
  plans: z.array(plan).min(1).max(100).optional(),
});
export type ManifestBody = z.infer<typeof manifestBody>;

const settings = z.record(label(100), envValue.max(10_000).nullable());

export const providerEndpoints = {
  list: get('/kith/providers', {
    title: 'List add-on providers',
    needs: 'user',
    result: json<readonly ProviderResource[]>(),
  }),
  add: post('/kith/providers', {
    title: 'Register or update an add-on provider',
    needs: 'admin',
    body: manifestBody,
    result: json<ProviderResource>(),
  }),
  set: patch('/kith/providers/:provider', {
    title: 'Change settings of a built-in provider',
    needs: 'admin',
    body: z.object({ settings }),
    isProtected: true,
    result: json<ProviderResource>(),
  }),
  setUp: post('/kith/providers/:provider/actions/set-up', {
    title: "Set up or update a built-in provider's server",
    needs: 'admin',
    body: z.object({
      app: label(100).optional(),
      peer: label(200).optional(),
      size: label(100).optional(),
      stack: label(100).optional(),
      follower: z.boolean().optional(),
      rebuild: z.boolean().optional(),
      steps: z.array(z.enum(SETUP_STEPS)).min(1).max(SETUP_STEPS.length).optional(),
    }),
    answersOk: true,
    mayBePending: true,
    result: json<SetupProgress>(),
  }),
  remove: del('/kith/providers/:provider', {
    title: 'Remove an add-on provider',
    needs: 'admin',
    result: json<Empty>(),
  }),
};
