import { z } from 'zod';
import { DYNO_SIZES, parseSize } from '../dyno-sizes.ts';
import { PERMISSIONS, ROLES, SCOPES } from '../rights.ts';
import { APP_NAME_PATTERN, CONFIG_KEY_PATTERN, PROCESS_TYPE_PATTERN } from '../ids.ts';

/** Field schemas shared by several endpoints. */

// Environment variables are NUL-terminated, so a value containing NUL would reach the dyno truncated.
// oxlint-disable-next-line no-control-regex
export const envValue = z.string().regex(/^[^\0]*$/, 'must not contain NUL characters');

/** One line of visible text. */
export const label = (max: number) =>
  z
    .string()
    .min(1)
    .max(max)
    .regex(/^[^\p{Cc}]+$/u, 'must not contain control characters');

/** Usually an e-mail address. Case-insensitive. */
export const userName = label(320).regex(/^\S+$/, 'must not contain spaces').toLowerCase();

export const role = z.enum(ROLES);
export const permissions = z.array(z.enum(PERMISSIONS)).max(PERMISSIONS.length * 2);
export const scopes = z
  .array(z.enum(SCOPES))
  .min(1)
  .max(SCOPES.length * 2);

export const appName = z
  .string()
  .regex(
    APP_NAME_PATTERN,
    'must start with a letter, end with a letter or digit, and have 3 to 30 lower-case letters, digits and dashes',
  );

export const processType = z.string().regex(PROCESS_TYPE_PATTERN, 'must be a process type like "web"');

const SIZE_NAMES = DYNO_SIZES.map(({ name }) => name).join(', ');
export const dynoSizeName = z.string().refine((size) => parseSize(size) !== null, {
  error: ({ input }) => `Unknown dyno size "${String(input)}". Available sizes: ${SIZE_NAMES}`,
});
/** Case-insensitive, and normalized to the API's spelling. */
export const dynoSize = dynoSizeName.transform((size): string => parseSize(size)?.name ?? size);

export const configKey = z
  .string()
  .max(200)
  .regex(CONFIG_KEY_PATTERN, 'keys may contain only letters, digits and _, and must not start with a digit');

const HOSTNAME_PATTERN =
  /^(?=.{1,253}$)(\*\.(?=.*\.))?([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z0-9-]{2,63}$/;
export const hostname = z
  .string()
  .toLowerCase()
  .regex(HOSTNAME_PATTERN, 'must be a hostname like "www.example.com" or "*.example.com"');

/** Never rejected: a value that does not name one of Kith's stacks selects the default. */
export const newAppStack = z.string().nullish().catch(null);

/** Text that Kith only reads back. Never rejected: any other value is ignored. */
export const remark = z.string().max(2_000).nullish().catch(null);
/** Like `remark`, for a name. */
export const givenName = label(200).nullish().catch(null);

/** Python's `heroku3` sends 0 for false. */
export const flag = z.union([z.boolean(), z.literal([0, 1]).transform(Boolean)], 'must be true or false');

/** The field of every request that can overrule a silent host. See `Consent`. */
export const consentFields = { without_majority: z.boolean().optional() };

/** A setting that stays as it is if omitted. Null and the empty string both give null, which asks for its default. */
export function clearable<Shape extends z.ZodType>(
  shape: Shape,
): z.ZodOptional<z.ZodType<z.output<Shape> | null, z.input<Shape> | null>> {
  return z.preprocess((value) => (value === '' ? null : value), shape.nullable()).optional() as never;
}
