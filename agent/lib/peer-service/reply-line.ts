import { z } from 'zod';
import { ERROR_CODES, type ErrorCode, type ErrorRecord } from '../../../src/errors.ts';
import { toJsonLine } from '../processes/json-lines.ts';

/**
 * How a reply is written on the wire.
 * - `wrapped`: `{ok: true, value}` or `{ok: false, error}`
 * - `flat`: `{ok: true, ...value}` or `{ok: false, error}`
 * - `bare`: `value` or `{error}`
 * - `none`: no reply line. Bytes follow at once, and an error resets the channel.
 */
export type ReplyFormat = 'wrapped' | 'flat' | 'bare' | 'none';
type LineFormat = Exclude<ReplyFormat, 'none'>;

export type Outcome = { readonly value: unknown } | { readonly error: ErrorRecord };

const failure = z.object({
  error: z.object({
    code: z.enum(Object.keys(ERROR_CODES) as ErrorCode[]),
    message: z.string(),
    hint: z.string().exactOptional(),
    resource: z.string().exactOptional(),
  }),
});

const SUCCESS: Readonly<Record<LineFormat, z.ZodType<Outcome>>> = {
  wrapped: z.object({ ok: z.literal(true), value: z.unknown() }),
  flat: z.looseObject({ ok: z.literal(true) }).transform((value) => ({ value })),
  bare: z.unknown().transform((value) => ({ value })),
};

export function formatReply(format: LineFormat, outcome: Outcome): string {
  if ('error' in outcome) return toJsonLine(format === 'bare' ? outcome : { ok: false, ...outcome });
  const { value = null } = outcome;
  if (format === 'bare') return toJsonLine(value);
  return toJsonLine(format === 'flat' ? Object.assign({ ok: true }, value) : { ok: true, value });
}

/** @throws ZodError if the line is not a reply in this format */
export function parseReply(format: LineFormat, line: unknown): Outcome {
  return failure.safeParse(line).data ?? SUCCESS[format].parse(line);
}
