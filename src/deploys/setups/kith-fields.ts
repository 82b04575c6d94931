import { z } from 'zod';
import { PRIVILEGE_SETTINGS, showPrivilege, splitPair } from '../../api/dynos/privilege-settings.ts';
import { containerChange } from '../../api/endpoints/containers.ts';
import { FEATURES } from '../../api/feature.ts';
import { dynoSize, hostname, label, processType } from '../../api/fields.ts';
import { parseRuleKey, parseRuleValue, RULE_KEYS, type RuleChecks } from '../../api/routing/parse-rule.ts';
import { portNumbers, portSpecText } from '../../api/routing/published-port-text.ts';
import { jobFields } from '../../dynos/schedule/job-fields.ts';
import { explain, PlatformError } from '../../errors.ts';
import { layoutFields } from '../../ledger/apps/layout.ts';
import { DEVICE_PATTERN, DEVICES_MAX } from '../../ledger/apps/placement-rules.ts';
import { privilege, type Privilege } from '../../ledger/containers/privileges.ts';
import { groupName, namedServices, networkName } from '../../ledger/groups/group-bodies.ts';
import { checkFields } from '../../ledger/health-checks/check-fields.ts';
import { JOBS_MAX } from '../../ledger/jobs/job-types.ts';
import { NO_TIMEOUT } from '../../ledger/traffic/image-timeouts.ts';
import { parseImageName } from '../../lib/names/image-name.ts';
import { exactDuration, parseDuration } from '../../lib/text/duration.ts';
import { nearest } from '../../lib/text/nearest.ts';

const LIST_MAX = 500;
const network = z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()]);
/** The agent checks the names of headers when it gets the rule. */
const RULE_CHECKS: RuleChecks = {
  isNetwork: (text) => network.safeParse(text).success,
  isOrdinaryHeader: () => true,
  isHopHeader: () => false,
};

/** An object whose unknown keys are errors that name the nearest known key. */
function fields<Shape extends z.ZodRawShape>(shape: Shape): z.ZodObject<Shape, z.core.$strict> {
  const known = Object.keys(shape);
  return z.strictObject(shape, {
    error: (issue) =>
      issue.code === 'unrecognized_keys'
        ? issue.keys.map((key) => unknownKey(key, known)).join(' ')
        : undefined,
  });
}

function unknownKey(key: string, known: readonly string[]): string {
  const typed = key.slice(0, 100).toLowerCase().replaceAll('-', '_');
  const meant = nearest(typed, known) ?? known.find((each) => each.split('_').includes(typed));
  const advice = meant === undefined ? `Available keys: ${known.join(', ')}.` : `Did you mean "${meant}"?`;
  return `unknown key ${JSON.stringify(key.slice(0, 100))}. ${advice}`;
}

/** Turns the error of a single command's parser into an issue. */
function parsedBy<From, To>(parse: (given: From) => To): (given: From, context: z.RefinementCtx) => To {
  return (given, context) => {
    try {
      return parse(given);
    } catch (error) {
      if (!(error instanceof PlatformError)) throw error;
      context.addIssue({ code: 'custom', message: explain(error) });
      return z.NEVER;
    }
  };
}

/** Accepts a plain value for an object that has only the field `key`. */
function orShort<Schema extends z.ZodType>(key: string, schema: Schema): z.ZodType<z.output<Schema>> {
  return z.preprocess((value) => (typeof value === 'object' ? value : { [key]: value }), schema);
}

const list = <Item extends z.ZodType>(item: Item): z.ZodArray<Item> => z.array(item).max(LIST_MAX);
const byType = <Value extends z.ZodType>(value: Value): z.ZodRecord<z.ZodString, Value> =>
  z.record(processType, value);
const port = z.int().min(1).max(65_535);
const mount = label(1_200).regex(/^[\w-]+:\//, 'must be TYPE:/PATH, such as "web:/app/data"');
const ruleValue = z.union([z.string(), z.number(), z.array(z.string())]).transform(String);

function parseRules(given: Readonly<Record<string, string | null>>): Record<string, string | null> {
  return Object.fromEntries(Object.entries(given).map(([key, value]) => parseRule(key, value)));
}

/** Gives a rule the form in which the API shows it, so that the two compare. */
function parseRule(given: string, value: string | null): readonly [string, string | null] {
  const refuse = (message: string): never => {
    throw new PlatformError('invalid_params', message);
  };
  const kinds = RULE_KEYS.map((each) => each.replace(/:.*/, ''));
  const kind = given.replace(/:.*/s, '');
  if (!kinds.includes(kind)) refuse(unknownKey(kind, [...new Set(kinds)]));
  const key = parseRuleKey(given);
  if (kind === 'basic-auth' && value !== null)
    refuse(
      `${key} must be null, because the file holds no passwords. Set it with \`kith routing:set ${key}=PASSWORD -a APP\``,
    );
  if (value === null) return isLoginRule(key) ? [key, null] : refuse(`${key} needs a value`);
  const stored = parseRuleValue(key, value, RULE_CHECKS);
  if (key !== 'timeout' && key !== 'idle') return [key, stored];
  return [key, stored === NO_TIMEOUT ? 'none' : exactDuration(Number(stored))];
}

export function isLoginRule(key: string): boolean {
  return key === 'forward-auth' || key.startsWith('basic-auth:');
}

/** A privilege as `ps:set` takes it, or in the API's form. Another app has its name instead of its id. */
export function privilegeOf(given: string | Privilege): Privilege {
  if (typeof given !== 'string') return given;
  const { setting, text } = splitPair(given);
  const parsed = text === undefined ? undefined : setting?.parse(text);
  if (parsed !== undefined && (parsed.kind !== 'network_of' || parsed.type !== '')) return parsed;
  throw new PlatformError('invalid_params', `Invalid privilege ${JSON.stringify(given)}`, {
    hint:
      parsed === undefined
        ? `Write NAME=VALUE, with one of ${Object.keys(PRIVILEGE_SETTINGS).join(', ')}`
        : 'Write network=APP:TYPE',
  });
}

/** The words of `ps:set`, if they can say all of it. */
export function writtenPrivilege(given: Privilege): string | Privilege {
  return given.kind === 'gpus' && given.capabilities !== undefined ? given : showPrivilege(given).join('=');
}

const container = fields({
  ...containerChange.omit({ privileges: true, files: true, boot_fallback: true, root: true }).shape,
  root: z.boolean().optional(),
  privileges: list(
    z.union([z.string(), privilege]).transform(parsedBy((each) => writtenPrivilege(privilegeOf(each)))),
  ).optional(),
  /** Only their paths, because they may hold secrets. */
  files: list(label(1_024)).optional(),
});

const backup = fields({
  volume: label(100).optional(),
  /** The name of its attachment, such as DATABASE. */
  database: label(100).optional(),
  to: label(1_000)
    .regex(
      /^(?:https?:\/\/[^@?#]+|site:[^:/]+|[^:/]+(?::\/[^/].*)?)$/,
      'must be PEER, PEER:/DIRECTORY, site:NAME, or https://HOST/BUCKET/PREFIX without credentials',
    )
    .transform((text) => text.replace(/(?<![/:])\/+$/, '')),
  at: label(200).optional(),
  time_zone: label(100).optional(),
  keep: z.int().min(1).max(1_000).optional(),
  engine: z.enum(['restic', 'archive']).optional(),
}).refine(
  ({ volume, database }) => (volume === undefined) !== (database === undefined),
  'must have either "volume" or "database"',
);

const image = fields({
  name: label(500).transform(parsedBy((name) => parseImageName(name).text)),
  /** Null is the image's own command. */
  types: byType(z.union([z.string().min(1), z.array(z.string())]).nullable()).optional(),
  auto_update: z.boolean().optional(),
  backup_first: z.boolean().optional(),
});

/**
 * The key `kith` of app.json: what Heroku's and Dokku's fields cannot say. Every field has the words of its command.
 * The parsed form is valid input too, so it is also what `apps:describe` writes.
 */
export const kithFields = fields({
  image: orShort('name', image),
  domains: list(hostname),
  certs_auto: z.boolean(),
  /** A number is the HTTPS port that visitors use. */
  https: z.union([z.boolean(), port], 'must be true, false or a port'),
  hsts: orShort(
    'time',
    fields({
      time: z
        .string()
        .refine((text) => parseDuration(text) !== null, 'must be a time such as "365d"')
        .transform((text) => exactDuration(parseDuration(text) ?? 0)),
      subdomains: z.boolean().optional(),
      preload: z.boolean().optional(),
    }),
  ),
  /** Null stands for a login whose secret is not in the file. */
  routing: z.record(z.string().max(1_000), ruleValue.nullable()).transform(parsedBy(parseRules)),
  volumes: z.record(
    label(100),
    orShort(
      'mount',
      fields({
        mount: mount.optional(),
        links: list(label(1_000)).optional(),
        replicate: z.enum(['auto', 'manual']).optional(),
      }),
    ),
  ),
  /** `volume` is NAME, or APP/NAME for another app's. */
  shares: list(
    fields({
      volume: label(200).regex(/^(?:[^/]+\/)?[^/]+$/, 'must be NAME or APP/NAME'),
      mount,
      read_only: z.boolean().optional(),
    }),
  ),
  backups: list(backup),
  jobs: z.array(fields({ ...jobFields.shape, size: dynoSize.nullish() })).max(JOBS_MAX),
  internal_ports: byType(port),
  published_ports: list(
    fields({
      type: processType,
      port: z
        .union([z.string(), port])
        .transform(parsedBy((spec) => portSpecText(portNumbers(String(spec))))),
      allow: ruleValue.transform((text) => text.replaceAll(' ', '')).optional(),
      proxy_protocol: z.boolean().optional(),
    }),
  ),
  names: fields({
    group: groupName,
    services: z.array(fields(namedServices.element.shape)).default([]),
    open: z.boolean().optional(),
    networks: list(networkName).optional(),
  }),
  containers: byType(container),
  checks: byType(fields({ ...checkFields.shape, enabled: z.literal(false).optional() })),
  pins: byType(
    orShort(
      'peer',
      fields({
        peer: label(256),
        devices: z
          .array(z.string().regex(DEVICE_PATTERN, 'must be a path in /dev'))
          .max(DEVICES_MAX)
          .optional(),
      }),
    ),
  ),
  autosleep: z.union([z.number().positive(), z.enum(['off', 'auto'])], 'must be minutes, "off" or "auto"'),
  features: list(z.enum(FEATURES.map(({ name }) => name))),
  /** Only their hosts, because the rest of a drain's URL is often a secret. */
  drains: list(label(300).regex(/^[\w.:[\]-]+$/, 'must be only the host, because a URL may hold a secret')),
  layout: fields(layoutFields.partial().shape),
}).partial();

export const KITH_KEYS: readonly string[] = Object.keys(kithFields.shape);
export type KithFields = Readonly<z.output<typeof kithFields>>;
/** One of the fields, if it is present. */
export type KithField<Key extends keyof KithFields> = NonNullable<KithFields[Key]>;

/** @returns the fields, or else an error for each flaw */
export function readKithFields(
  value: unknown,
  at = 'kith',
): { readonly kith: KithFields; readonly errors: readonly string[] } {
  const { data, error } = kithFields.safeParse(value ?? {});
  const errors = (error?.issues ?? []).map((issue) => {
    const message = issue.code === 'invalid_key' ? issue.issues[0]?.message : issue.message;
    return `"${[at, ...issue.path].join('.')}": ${message}`;
  });
  return { kith: data ?? {}, errors };
}
