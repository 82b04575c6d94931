import * as formats from '../format.ts';
import type { Safeguard } from './setting-types.ts';

type Need = readonly [format: number, feature: string];

const NEEDS: Readonly<Partial<Record<Safeguard, Need>>> = {
  'local-names': [formats.FORMAT_WITH_WAYS_IN, 'local names'],
  'private-names': [formats.FORMAT_WITH_WAYS_IN, 'private names'],
  'wait-for-tunnels': [formats.FORMAT_WITH_OUTCOMES, 'the wait for tunnels'],
  'strict-joins': [formats.FORMAT_WITH_CHECKED_JOINS, 'strict joins'],
  'hide-server-logs': [formats.FORMAT_WITH_HIDDEN_LOGS, 'that safeguard'],
  'strict-root': [formats.FORMAT_WITH_STRICT_ROOT, 'that safeguard'],
  'heroku-push': [formats.FORMAT_WITH_HEROKU_PUSH, 'that safeguard'],
  'strict-deploys': [formats.FORMAT_WITH_FALLBACKS, 'that safeguard'],
  'strict-takeovers': [formats.FORMAT_WITH_FALLBACKS, 'that safeguard'],
  'week-of-logs': [formats.FORMAT_WITH_FALLBACKS, 'that safeguard'],
  'strict-builds': [formats.FORMAT_WITH_FALLBACKS, 'that safeguard'],
  'patch-stacks': [formats.FORMAT_WITH_PATCHES, 'that safeguard'],
};

/** The format that all members need before the safeguard is turned on, and what an older one would ignore. */
export function formatForSafeguard(name: Safeguard): Need {
  return NEEDS[name] ?? [formats.FORMAT_WITH_SAFEGUARDS, 'safeguards'];
}
