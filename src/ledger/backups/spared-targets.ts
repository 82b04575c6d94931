/*
 * A restored cluster backs up to the targets of its original. The original may still run, and the restore may have given
 * the wrong data. So nothing in those targets expires or is pruned until the owner confirms.
 */
import type { View } from '../view.ts';
import { isOfficeTarget } from './backup-sites.ts';
import type { BackupTarget } from './backup-types.ts';
import { placeId } from './schedule-names.ts';

export const DELETE_OLD = '`kith cluster:set delete-old-backups=on`';
export const SPARED_HINT = `Once you have checked the restored data, and the original cluster is off for good, run ${DELETE_OLD}`;

export function isSpared({ backups }: Pick<View, 'backups'>, target: BackupTarget): boolean {
  return backups.spared?.has(placeId(target)) === true;
}

/** The folders, buckets and backup sites of all schedules and histories. A site's office sets its own retention. */
export function outsideTargets({ backups, histories }: View): readonly BackupTarget[] {
  return [...backups.schedules.values(), ...histories.values()].flatMap(({ target }) =>
    target === null || target.type === 'peer' || isOfficeTarget(target) ? [] : target,
  );
}

/** The spared targets that still grow. */
export function sparedTargets(view: View): readonly BackupTarget[] {
  if (view.backups.spared === undefined) return [];
  const used = [
    ...view.backups.schedules.values().filter(({ isEnded }) => !isEnded),
    ...view.histories.values().filter(({ isOn }) => isOn),
  ].flatMap(({ target }) => (target !== null && isSpared(view, target) ? target : []));
  return [...new Map(used.map((target) => [placeId(target), target])).values()];
}
