import { liveApps } from '../../../api/app.ts';
import { hostCount } from '../../../api/survival/live-copy.ts';
import { groupsOf, serviceAddress } from '../../../ledger/groups/groups-of.ts';
import type { View } from '../../../ledger/view.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

export function* ledgerProblems(view: View): Generator<Problem> {
  const { standing, quarantined, waiting } = view;
  if (standing !== undefined)
    yield problem(standing === 'rehearsal' ? 'rehearsal' : 'restore_provisional', {});
  if (quarantined.size > 0) yield problem('ops_quarantined', { count: quarantined.size });
  if (waiting > 0) yield problem('ops_waiting', { count: waiting, isAlone: hostCount(view) === 1 });
}

/** What both sides of a split did at the same time. */
export function* splitProblems(view: View): Generator<Problem> {
  for (const { name: app, wantedName, addons, heads, ports } of liveApps(view)) {
    if (app !== wantedName) yield problem('app_name_taken_twice', { app, wantedName });
    for (const addon of addons.values())
      if (addon.name !== addon.wantedName && addon.state !== 'deprovisioned')
        yield problem('addon_name_taken_twice', { ...addon, app });
    if (heads.length > 1) yield problem('releases_unmerged', { app, count: heads.length });
    // Config vars that still use the old number now reach a different process.
    for (const port of ports.values())
      if (port.number !== port.wantedNumber) yield problem('port_number_taken_twice', { ...port, app });
  }
}

/** The service names that the other side of a split gave to another app. */
export function groupProblems(view: View): readonly Problem[] {
  return liveApps(view).flatMap(({ id, name: app, group }) => {
    if (group === null) return [];
    const holders = groupsOf(view).get(group.id)?.holders;
    return group.services
      .flatMap(({ names }) => names)
      .filter((name) => holders?.get(serviceAddress(name))?.app.id !== id)
      .map((name) => problem('service_name_taken', { app, name, group: group.name }));
  });
}
