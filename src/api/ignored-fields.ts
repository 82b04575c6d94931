import { z } from 'zod';

const NAMED_MAX = 10;
const NAME_CHARS_MAX = 60;

/** Declares a field that Kith accepts and does not use. Like an unknown field, it causes a warning. */
export function ignored<T>(schema: z.ZodType<T, T>): z.ZodOptional<z.ZodType<undefined, T>> {
  return z.optional(schema.transform(() => undefined));
}

/** The warning about the values of a request that parsing has dropped, or null if it has kept all. */
export function ignoredFieldsWarning(sent: unknown, parsed: unknown): string | null {
  const names = [...new Set(droppedFields(sent, parsed, ''))];
  if (names.length === 0) return null;
  const named = names.slice(0, NAMED_MAX).map((name) => `"${name.slice(0, NAME_CHARS_MAX)}"`);
  const rest = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : '';
  return `Kith has ignored the ${names.length === 1 ? 'field' : 'fields'} ${named.join(', ')}${rest}.`;
}

function droppedFields(sent: unknown, parsed: unknown, path: string): readonly string[] {
  if (sent === parsed || !isObject(sent) || !isObject(parsed)) return [];
  return Object.entries(sent).flatMap(([key, value]) => {
    const name = Array.isArray(sent) ? path : path === '' ? key : `${path}.${key}`;
    const kept = Object.hasOwn(parsed, key) ? parsed[key] : undefined;
    if (kept != null) return droppedFields(value, kept, name);
    return isEmpty(value) ? [] : [name];
  });
}

/** Clients fill unused fields with such values. */
function isEmpty(value: unknown): boolean {
  return isObject(value) ? Object.keys(value).length === 0 : !value;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}
