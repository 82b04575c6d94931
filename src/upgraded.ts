/* The one check for features that wait until the cluster has their format. See docs/internals/formats.md. */
import { PlatformError } from './errors.ts';
import type { View } from './ledger/view.ts';

export const FINISH_HINT = 'Upgrade all hosts with `kith upgrade`, then run `kith upgrade:finish`';

/**
 * Refuses a feature that is newer than the cluster's format.
 * @param action completes "Cannot …"
 */
export function mustHaveFormat(view: Pick<View, 'format'>, format: number, action: string): void {
  if (view.format >= format) return;
  throw new PlatformError('conflict', `Cannot ${action} until the upgrade of Kith is finished`, {
    hint: FINISH_HINT,
  });
}
