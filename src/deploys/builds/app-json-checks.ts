import { z } from 'zod';
import { PROCESS_TYPE_PATTERN } from '../../ids.ts';
import type { HealthCheck, Probe } from '../../ledger/health-checks/check-types.ts';
import { checkFields, limitedMs, limitedRetries, toProbe } from '../../ledger/health-checks/check-fields.ts';

const CHECKS_MAX = 10;
/** Dokku's $PORT. */
const USUAL_PORT = 5_000;

/** Checks by process type, and a warning for each part that Kith does not follow. */
export type AppJsonChecks = {
  readonly byType: Readonly<Record<string, readonly HealthCheck[]>>;
  readonly warnings: readonly string[];
};

/** @see https://github.com/dokku/docker-container-healthchecker/blob/main/appjson/healthcheck.go */
const entry = checkFields
  .pick({ path: true, content: true, command: true })
  .extend({
    type: z.enum(['startup', 'liveness', 'readiness']).default('startup'),
    httpHeaders: z
      .array(z.object({ name: z.string(), value: z.string() }))
      .transform((all) => Object.fromEntries(all.map(({ name, value }) => [name, value])))
      .pipe(checkFields.shape.headers.unwrap())
      .optional(),
    attempts: z.int().optional(),
    initialDelay: z.number().optional(),
    timeout: z.number().optional(),
    wait: z.number().optional(),
    uptime: z.number().default(0),
    port: z.int().default(USUAL_PORT),
    scheme: z.string().toLowerCase().default('http'),
    warn: z.boolean().default(false),
    onFailure: z.unknown().optional(),
  })
  .refine(
    ({ path, command, uptime }) => [path, command, uptime].filter(Boolean).length <= 1,
    'must have only one of "path", "command" and "uptime"',
  );

type Entry = z.output<typeof entry>;

const lists = z.record(
  z.string().regex(PROCESS_TYPE_PATTERN, 'is not a valid process type'),
  z.array(z.preprocess(withoutEmptyFields, entry)).max(CHECKS_MAX),
);

/** Dokku's `healthchecks`. A field of another shape is ignored like any unknown field, so that such apps still deploy. */
export const appJsonChecks: z.ZodType<AppJsonChecks> = z
  .preprocess((value) => (Object.values(value ?? {}).some(Array.isArray) ? value : {}), lists)
  .transform((all) => ({
    byType: Object.fromEntries(Object.entries(all).map(([type, list]) => [type, list.flatMap(toCheck)])),
    warnings: Object.entries(all).flatMap(([type, list]) =>
      list.flatMap(warningsOf).map((warning) => `A health check of ${type} ${warning}`),
    ),
  }));

/** Dokku treats an empty field like a missing one. */
function withoutEmptyFields(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const isEmpty = (field: unknown): boolean => !field || (Array.isArray(field) && field.length === 0);
  return Object.fromEntries(Object.entries(value).filter(([, field]) => !isEmpty(field)));
}

function toCheck(given: Entry): readonly HealthCheck[] {
  const probe: Probe | null =
    given.uptime > 0
      ? { tag: 'uptime', ms: limitedMs(given.uptime, 0) }
      : toProbe({ ...given, headers: given.httpHeaders });
  // A `listening` check needs no probe, because Kith always waits for the port.
  if (probe === null || given.warn || given.scheme !== 'http') return [];
  return [
    {
      probe,
      intervalMs: limitedMs(given.wait, 5),
      timeoutMs: limitedMs(given.timeout, 5),
      retries: limitedRetries(given.attempts),
      startPeriodMs: limitedMs(given.initialDelay, 0),
      ...(given.type === 'startup' || probe.tag === 'uptime' ? { isStartOnly: true } : {}),
    },
  ];
}

function warningsOf({ warn, scheme, path, port, onFailure }: Entry): readonly string[] {
  if (warn) return ['is skipped: "warn" is not supported'];
  if (scheme !== 'http') return ['is skipped: its "scheme" must be http'];
  return [
    ...(path === undefined || port === USUAL_PORT ? [] : [`uses $PORT instead of port ${port}`]),
    ...(onFailure === undefined ? [] : ['has "onFailure", which is ignored. See `kith help notify:add`']),
  ];
}
