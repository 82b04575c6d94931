import { PlatformError } from '../../errors.ts';
import type { View } from '../view.ts';

/**
 * Refuses a joiner that would ignore features which the cluster may use. Agents of every age print this refusal, so its
 * code must be one that format 1 knows.
 * @param format undefined if the joiner is too old to say
 */
export function mustHaveClusterFormat(view: Pick<View, 'format'>, format: number | undefined): void {
  if (format !== undefined && format >= view.format) return;
  throw new PlatformError(
    'conflict',
    `Cannot join: this host's Kith is too old. The cluster has format ${view.format}, and this host has ${format ?? 'an earlier one'}`,
    { hint: "Install the cluster's version of Kith on this host, then use the same invite" },
  );
}
