import { PlatformError } from '../../errors.ts';
import { FIRST_RELEASE, FORMAT, OLDEST_RELEASE } from '../format.ts';
import type { View } from '../view.ts';
import { isOlderBuild } from './older-build.ts';
import type { UpgradeTarget } from './upgrade-types.ts';

/** Refuses a downgrade below the cluster's format. That version would ignore what the cluster has stored since. */
export function mustKeepFormat(
  { format }: Pick<View, 'format'>,
  { version, mayDowngrade }: Pick<UpgradeTarget, 'version' | 'mayDowngrade'>,
): void {
  const oldest = format >= FORMAT ? FIRST_RELEASE : OLDEST_RELEASE;
  if (!mayDowngrade || !isOlderBuild(version, oldest)) return;
  throw new PlatformError(
    'conflict',
    `Cannot go back to Kith ${version}: this cluster needs ${oldest} or newer`,
    {
      hint: 'Nothing was changed. To run an older version, restore a backup from before the upgrade in a new cluster',
    },
  );
}
