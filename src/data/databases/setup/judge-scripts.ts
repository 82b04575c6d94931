import type { DatabaseEngine } from '../../../lib/databases/engines.ts';
import type { SlugRef } from '../../../ledger/releases/release-types.ts';
import { takesOrders } from '../../../lib/databases/servers.ts';
import { engineOfOlderUpload } from '../../../ledger/addons/older-uploads.ts';
import { wasShipped } from './was-shipped.ts';

/** How a server's code relates to the scripts that this version ships. `other` is from another version of Kith. */
export type ScriptsVerdict =
  | { readonly tag: 'current' | 'edited' }
  | { readonly tag: 'other'; readonly flaw: Flaw | null };
type Flaw = 'drops-transactions' | 'no-tls';

/** The files of a slug. `version` is their hash, as in `outside/server-scripts.ts`. */
export type SlugScripts = {
  readonly version: string;
  readonly names: readonly string[];
  readonly start: string;
};

/** Redis replays transactions as this user, so it drops them if the user has no rights. */
const WITHOUT_RIGHTS = "'user default off'";
const FLAWS: Partial<Record<DatabaseEngine, (found: SlugScripts) => Flaw | null>> = {
  postgresql: ({ names }) => (names.includes('tls') ? null : 'no-tls'),
  redis: ({ start }) => (start.includes(WITHOUT_RIGHTS) ? 'drops-transactions' : null),
};

/** Every version of Kith has named its build after the hash of its files. So other files are a user's own. */
export function judgeScripts(
  engine: DatabaseEngine,
  slug: SlugRef,
  found: SlugScripts,
  shipped: string,
): ScriptsVerdict {
  if (found.version === shipped) return { tag: 'current' };
  const wasReplaced = engineOfOlderUpload(slug.commit) === engine && takesOrders(slug);
  if (found.version !== slug.commit && !wasReplaced) return { tag: 'edited' };
  // An installation whose scripts were edited also names its build after their hash.
  if (!wasShipped(found.version, found.names)) return { tag: 'edited' };
  return { tag: 'other', flaw: FLAWS[engine]?.(found) ?? null };
}
