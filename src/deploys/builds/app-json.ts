import { z } from 'zod';
import { DYNO_SIZES, parseSize } from '../../dyno-sizes.ts';
import { isGarbled } from '../../lib/text/is-garbled.ts';
import { messageOf } from '../../errors.ts';
import { CONFIG_KEY_PATTERN, PROCESS_TYPE_PATTERN } from '../../ids.ts';
import type { SlugSetup } from '../../ledger/releases/release-types.ts';
import { appJsonChecks, type AppJsonChecks } from './app-json-checks.ts';
import { JOBS_MAX, type JobSpec } from '../../ledger/jobs/job-types.ts';
import { jobKey } from '../../ledger/jobs/jobs-of.ts';
import { jobFields, toJobSpec } from '../../dynos/schedule/job-fields.ts';
import { parseJson } from './parse-json.ts';
import { withPasteFlaw } from '../../lib/text/pasted-text.ts';

/** The app.json fields that Kith uses. Other fields are ignored. */
export type AppJson = {
  readonly env: readonly EnvWish[];
  /** Used if the app has no buildpacks set. */
  readonly buildpacks: readonly string[];
  readonly setup: SlugSetup;
  /** Provisioned by app setups, but not by a push. */
  readonly addons: readonly AddonWish[];
  readonly stack: string | null;
  readonly jobs: readonly JobSpec[];
  readonly checks?: AppJsonChecks;
  /** Not yet checked, because only a setup reads it. See `src/deploys/setups/kith-fields.ts`. */
  readonly kith?: unknown;
  /** Why entries were left out. */
  readonly skipped?: readonly string[];
  /** Scripts that Heroku or Dokku would run. */
  readonly idleScripts?: readonly (typeof IDLE_SCRIPTS)[number][];
};

export type AddonWish = {
  /** `service` or `service:plan`. */
  readonly plan: string;
  /** Name of the attachment. */
  readonly as: string | null;
  readonly options: Readonly<Record<string, string>>;
};

export type EnvWish = {
  readonly key: string;
  /** A literal value, a secret to generate, or null if the user must set it. */
  readonly value: string | { readonly generator: 'secret' } | null;
  readonly required: boolean;
};

const IDLE_SCRIPTS = ['pr-predestroy', 'dokku'] as const;
const QUANTITY_MAX = 100;
/** Keeps a long list of invalid entries from flooding the build output. */
const SKIPPED_MAX = 20;
const COMMAND_LENGTH_MAX = 32_768;

const text = z
  .union([z.string(), z.number(), z.boolean()])
  .transform(String)
  .refine((value) => !isGarbled(value), 'has characters that are not UTF-8: save the file in UTF-8');
const env = z.union([
  text,
  z.null().transform((): { value?: string; generator?: 'secret'; required?: boolean } => ({})),
  z.object({
    value: text.nullish(),
    generator: z.literal('secret', 'the only supported generator is "secret"').nullish(),
    required: z.union([z.boolean(), z.stringbool()]).nullish(),
  }),
]);
const size = z
  .string()
  .refine(
    (name) => parseSize(name) !== null,
    `unknown dyno size. Available sizes: ${DYNO_SIZES.map(({ name }) => name.toLowerCase()).join(', ')}`,
  )
  .transform((name) => parseSize(name)?.name ?? name);
const quantity = z
  .union([
    z.number(),
    z
      .string()
      .regex(/^\d+(?:\.0*)?$/, 'is not a number')
      .transform(Number),
  ])
  .pipe(z.int().min(0).max(QUANTITY_MAX));
/** Dokku's field, with its default of overlapping runs. https://dokku.com/docs/processes/scheduled-cron-tasks/ */
const cronList = z
  .array(jobFields.extend({ size: size.nullish(), maintenance: z.boolean().nullish() }))
  .max(JOBS_MAX)
  .transform((all) =>
    all.filter(({ maintenance }) => maintenance !== true).map((job) => toJobSpec(job, 'allow')),
  )
  .transform((jobs) => [...new Map(jobs.map((job) => [jobKey(job), job])).values()]);
/** Heroku also accepts `{command, size}` instead of a string. */
const commandObject = z.object({ command: z.string().max(COMMAND_LENGTH_MAX) });

const shape = z.object({
  env: z.record(z.string().regex(CONFIG_KEY_PATTERN, 'is not a valid config var name'), env).nullish(),
  formation: z
    .record(
      z.string().regex(PROCESS_TYPE_PATTERN, 'is not a valid process type'),
      z
        .object({ quantity: quantity.nullish(), size: size.nullish(), singleton: z.boolean().nullish() })
        .refine((wish) => wish.singleton !== true || (wish.quantity ?? 1) <= 1, {
          path: ['quantity'],
          error: 'must be 0 or 1 for a singleton',
        }),
    )
    .nullish(),
  buildpacks: z
    .array(
      z.union([
        z.string().min(1).max(2_000),
        z.object({ url: z.string().min(1).max(2_000) }).transform(({ url }) => url),
      ]),
    )
    .max(20)
    .nullish(),
  scripts: z
    .looseObject({ postdeploy: z.union([z.string().max(COMMAND_LENGTH_MAX), commandObject]).nullish() })
    .nullish(),
  addons: z
    .array(
      z.union([
        z.string().min(1).max(200),
        z.object({
          plan: z.string().min(1).max(200),
          as: z.string().max(200).nullish(),
          options: z.record(z.string(), text).nullish(),
        }),
      ]),
    )
    .max(50)
    .nullish(),
  stack: z.string().max(200).nullish(),
  cron: z.preprocess((value) => (isDokkuCron(value) ? value : []), cronList).optional(),
  healthchecks: appJsonChecks.optional(),
  kith: z.unknown().optional(),
});

export type AppJsonReading = {
  /** The valid entries. Null if the file is not a JSON object. */
  readonly appJson: AppJson | null;
  /** The flaws that end a setup. A push goes on. */
  readonly errors: readonly string[];
};

/**
 * @param environment the entry of `environments` to apply, e.g. `review`
 * @see https://devcenter.heroku.com/articles/app-json-schema
 */
export function readAppJson(source: string, environment: string | null = null): AppJsonReading {
  let json: unknown;
  try {
    json = withMaps(parseJson(source));
  } catch (cause) {
    const reason = messageOf(cause);
    return {
      appJson: null,
      errors: [withPasteFlaw(`it is not valid JSON: ${reason.slice(0, 200)}`, source)],
    };
  }
  if (asObject(json) === null) return { appJson: null, errors: ['it is not a JSON object'] };
  return readFields(withEnvironment(json, environment), []);
}

/** Other tools define these fields, so even a setup goes on without them. */
const FOREIGN_FIELDS: ReadonlySet<unknown> = new Set(['cron', 'healthchecks']);

/** The length of the path of a field's smallest part that can be left out. */
function entryDepth(field: unknown): number {
  return field === 'healthchecks' || field === 'formation' ? 3 : 2;
}

function readFields(json: unknown, skipped: readonly string[]): AppJsonReading {
  const parsed = shape.safeParse(json);
  if (parsed.success)
    return { appJson: { ...toAppJson(parsed.data), ...(skipped.length > 0 ? { skipped } : {}) }, errors: [] };
  const issues = parsed.error.issues.map((issue) => plainIssue(issue));
  const describe = ({ path, message }: (typeof issues)[number]): string => `"${path.join('.')}": ${message}`;
  const paths = new Set(
    issues.map(({ path }) => JSON.stringify(path.slice(0, entryDepth(path[0])).map(String))),
  );
  // Every round removes something, so this ends.
  const { appJson } = readFields(without(json, paths, []), [
    ...skipped,
    ...issues.slice(0, SKIPPED_MAX).map(describe),
  ]);
  return { appJson, errors: issues.filter(({ path }) => !FOREIGN_FIELDS.has(path[0])).map(describe) };
}

/** Removes the entries at `paths`, each a JSON list of keys. */
function without(value: unknown, paths: ReadonlySet<string>, at: readonly string[]): unknown {
  const isAboveEntries = at.length < entryDepth(at[0]);
  if (typeof value !== 'object' || value === null || !isAboveEntries) return value;
  const kept = Object.entries(value)
    .filter(([key]) => !paths.has(JSON.stringify([...at, key])))
    .map(([key, each]) => [key, without(each, paths, [...at, key])] as const);
  return Array.isArray(value) ? kept.map(([, each]) => each) : Object.fromEntries(kept);
}

/** Unwraps the error inside an invalid key or union. The last member of a union gives the most detail. */
function plainIssue(issue: z.core.$ZodIssue): Pick<z.core.$ZodIssue, 'path' | 'message'> {
  const inner =
    issue.code === 'invalid_union'
      ? issue.errors.at(-1)?.[0]
      : issue.code === 'invalid_key'
        ? issue.issues[0]
        : undefined;
  if (inner === undefined) return issue;
  const { path, message } = plainIssue(inner);
  return { path: [...issue.path, ...path], message };
}

/** Converts a formation list, whose entries have a `process` or `type`, and an empty `env` list to maps. */
function withMaps(json: unknown): unknown {
  const all = asObject(json);
  if (all === null) return json;
  return Object.fromEntries(
    Object.entries(all).map(([field, value]) => {
      if (field === 'environments') {
        const each = Object.entries(asObject(value) ?? {});
        return [field, Object.fromEntries(each.map(([name, own]) => [name, withMaps(own)]))];
      }
      const isList = Array.isArray(value) && (field === 'formation' || field === 'env');
      if (!isList || (field === 'env' && value.length > 0)) return [field, value];
      const entries = value.map((entry: unknown) => {
        const type = asObject(entry)?.['process'] ?? asObject(entry)?.['type'];
        return [typeof type === 'string' ? type : '', entry] as const;
      });
      return [field, Object.fromEntries(entries)];
    }),
  );
}

/** Applies an environment's overrides. `env`, `formation` and `kith` are merged by key, and other fields are replaced. */
function withEnvironment(json: unknown, environment: string | null): unknown {
  const all = asObject(json);
  const own = environment === null ? null : asObject(asObject(all?.['environments'])?.[environment]);
  if (all === null || own === null) return json;
  const merged = ['env', 'formation', 'kith'].flatMap((field) => {
    const [common, special] = [asObject(all[field]), asObject(own[field])];
    return common === null || special === null ? [] : [[field, { ...common, ...special }] as const];
  });
  return { ...all, ...own, ...Object.fromEntries(merged) };
}

/** A `cron` field of another shape is ignored like any unknown field, so that such apps still deploy. */
function isDokkuCron(value: unknown): boolean {
  return Array.isArray(value) && value.some((entry) => asObject(entry)?.['schedule'] !== undefined);
}

function asObject(value: unknown): Readonly<Record<string, unknown>> | null {
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isObject ? (value as Readonly<Record<string, unknown>>) : null;
}

function toAppJson({
  env: vars,
  formation,
  buildpacks,
  scripts,
  addons,
  stack,
  cron,
  healthchecks,
  kith,
}: z.output<typeof shape>): AppJson {
  const postdeploy = scripts?.postdeploy ?? null;
  const idleScripts = IDLE_SCRIPTS.filter((name) => scripts?.[name] != null);
  return {
    ...(idleScripts.length > 0 && { idleScripts }),
    env: Object.entries(vars ?? {}).map(([key, wish]) => envWish(key, wish)),
    buildpacks: buildpacks ?? [],
    setup: {
      formation: Object.fromEntries(
        Object.entries(formation ?? {}).map(([type, wish]) => [
          type,
          {
            quantity: wish.quantity ?? 1,
            size: wish.size ?? null,
            ...(wish.singleton === true ? { singleton: true } : {}),
          },
        ]),
      ),
      postdeploy: typeof postdeploy === 'string' ? postdeploy : (postdeploy?.command ?? null),
    },
    addons: (addons ?? []).map((wish) =>
      typeof wish === 'string'
        ? { plan: wish, as: null, options: {} }
        : { plan: wish.plan, as: wish.as ?? null, options: wish.options ?? {} },
    ),
    stack: stack ?? null,
    jobs: cron ?? [],
    ...(healthchecks === undefined ? {} : { checks: healthchecks }),
    ...(kith != null && { kith }),
  };
}

function envWish(key: string, wish: z.output<typeof env>): EnvWish {
  if (typeof wish === 'string') return { key, value: wish, required: wish !== '' };
  const secret = wish.generator === 'secret' ? { generator: 'secret' as const } : null;
  return { key, value: wish.value ?? secret, required: wish.required ?? true };
}
