import { nearest } from '../../../../../src/lib/text/nearest.ts';
import type { Field } from '../file/field.ts';
import { COMPOSE_KEY_FOR, SETUP_KEYS } from './setup-fields.ts';

const KITH_KEYS = [
  'allow',
  'app',
  'boot_timeout',
  'folders',
  'http_port',
  'once',
  'peer',
  'root',
  'size',
  'tunnel',
  ...SETUP_KEYS,
];

/** Explains a key under `x-kith` that no planner has read. Null for a key elsewhere. */
export function kithKeyReason({ at }: Field): string | null {
  const [, key] = /\.x-kith\.([^.]+)$/.exec(at) ?? [];
  if (key === undefined) return null;
  if (KITH_KEYS.includes(key)) return 'It has no effect on this service';
  if (Object.hasOwn(COMPOSE_KEY_FOR, key)) return `In a Compose file, use ${COMPOSE_KEY_FOR[key]}`;
  const typed = key.toLowerCase();
  const meant = nearest(typed, KITH_KEYS) ?? KITH_KEYS.find((known) => known.split('_').includes(typed));
  return meant === undefined
    ? `Unknown key. Available keys: ${KITH_KEYS.join(', ')}`
    : `Unknown key. Did you mean ${meant}?`;
}
