import type { z } from 'zod';
import { PlatformError } from '../errors.ts';

const FIELD_CHARS_MAX = 100;
/** Each wrong value costs far more CPU time than its few bytes suggest. The longest lists in use name 2,000 sites. */
const VALUES_MAX = 30_000;
/** A list then ends at its first entry of a wrong type. zod does not promise this option. */
const UNTIL_FIRST_ERROR = { abortEarly: true, reportInput: false };

/**
 * Validates request parameters against a schema.
 * @throws PlatformError `invalid_params`, naming the first invalid field
 */
export function parseParams<T>(schema: z.ZodType<T>, params: unknown): T {
  if (hasTooManyValues(params))
    throw new PlatformError(
      'invalid_params',
      `Invalid parameters: there are more than ${VALUES_MAX} values`,
      {
        hint: 'Send shorter lists',
      },
    );
  const parsed = schema.safeParse(params, UNTIL_FIRST_ERROR);
  if (parsed.success) return parsed.data;
  const issue = parsed.error.issues[0];
  const field = (issue?.path ?? []).map(String).join('.').slice(0, FIELD_CHARS_MAX);
  // For an invalid key, zod's message is generic. The violated rule is in the nested issue.
  const said = (issue?.code === 'invalid_key' ? issue.issues[0]?.message : issue?.message) ?? 'unknown error';
  const what = said.replace(
    /^Invalid input: expected (.+), received undefined$/,
    'is required (expected $1)',
  );
  throw new PlatformError(
    'invalid_params',
    field === '' ? `Invalid parameters: ${what}` : `Invalid parameter "${field}": ${what}`,
  );
}

function hasTooManyValues(params: unknown): boolean {
  const values = [params];
  // The loop also visits what it appends.
  for (const value of values) {
    if (typeof value !== 'object' || value === null) continue;
    for (const inner of Object.values(value)) if (values.push(inner) > VALUES_MAX) return true;
  }
  return false;
}
