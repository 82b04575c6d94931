import { SETTINGS_AND_RULES } from '../settings/setting-types.ts';

const RETIRED: ReadonlySet<string> = new Set([
  ...SETTINGS_AND_RULES,
  'separate-redis',
  'web-ports',
  'stack-image',
  'site-backups',
  'file-times',
]);

/** Ledgers and offices still name these steps. They count as done, so their open orders are no duty. */
export function isRetiredStep(id: string): boolean {
  return RETIRED.has(id.replace(/:.*/s, ''));
}
