import { ENGINES } from '../../../lib/databases/engines.ts';
import type { Addon } from '../../../ledger/addons/addon-types.ts';
import type { View } from '../../../ledger/view.ts';
import { extraServerOf } from './extra-servers.ts';
import { DEFAULT_PLAN } from './plans.ts';

/**
 * A Redis plan's description names its memory. Add-ons with the default plan may have to share the provider's server.
 * @returns null if the plan's description applies
 */
export function describeSharedPlan(view: View, { id, service, plan }: Addon): string | null {
  const mayShare =
    service === ENGINES.redis.provider && plan === DEFAULT_PLAN && extraServerOf(view, id) === null;
  return mayShare ? 'One database on a shared server' : null;
}
