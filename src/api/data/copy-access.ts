import type { App } from '../../ledger/apps/app-types.ts';
import { copiesOf, type Present } from '../../ledger/backups/copies.ts';
import type { DataCopy, DumpCopy, PointCopy, RecordedCopy } from '../../ledger/backups/copy-types.ts';
import type { View } from '../../ledger/view.ts';
import { authorize, type Caller, mustBeAllowed, mustBeInScope, seesAllApps, mayView } from '../access.ts';
import { ownerOfCopy } from './copy.ts';
import { backupEndpoints } from '../endpoints/backups.ts';
import { dumpsOf, pointCopies, replacedCopies } from '../../ledger/backups/point-copies.ts';

export function visibleCopies(view: View, present: Present, caller: Caller): readonly RecordedCopy[] {
  return copiesOf(view, null, present).filter((copy) => {
    const owner = ownerOfCopy(view, copy);
    return owner === undefined ? seesAllApps(caller) : mayView(caller, owner);
  });
}

/** Each restore point is followed by its dumps. */
export function visiblePoints(view: View, caller: Caller): readonly (PointCopy | DumpCopy)[] {
  return pointCopies(view)
    .map((copy) => ({ ...copy, shares: copy.shares.filter(({ app }) => mayView(caller, app)) }))
    .flatMap((copy) => (copy.shares.length === 0 ? [] : [copy, ...dumpsOf(copy)]));
}

export function visibleReplaced(view: View, caller: Caller, now: number): readonly DumpCopy[] {
  return [...view.apps.values()].flatMap((app) =>
    !app.destroyed && mayView(caller, app) ? replacedCopies(app, now) : [],
  );
}

/** Scheduled backups are for admins, except those that the policy makes of an existing app's volume. */
export function isCopyForAdmins(copy: DataCopy, owner: App): boolean {
  if (copy.kind !== 'scheduled') return false;
  return owner.destroyed || copy.subject.type !== 'volume' || copy.stored.schedule.isInherited !== true;
}

/**
 * The right to use a copy depends on its kind, never on the route. Data that is not for admins alone leaves
 * its app only with the rights that a download of the volume or database needs.
 * @param into the app that gets the data. Null for a download
 * @throws PlatformError `forbidden`
 */
export function mustBeAllowedCopy(view: View, caller: Caller, copy: DataCopy, into: App | null): void {
  const owner = ownerOfCopy(view, copy);
  if (owner === undefined || isCopyForAdmins(copy, owner))
    return authorize(view, caller, backupEndpoints.download, {});
  mustBeAllowed(view, caller, 'operate', owner);
  if (copy.kind === 'manual' && into?.id === owner.id) return;
  mustBeInScope(
    caller,
    into === null ? backupEndpoints.downloadCopy : { ...backupEndpoints.restoreCopy, isProtected: true },
  );
  if (copy.kind === 'trash' || copy.kind === 'dump') mustBeAllowed(view, caller, 'deploy', owner);
}
