import { DUMP_KEPT_MS, dumpsInReach, replacedInReach } from '../../reach.ts';
import type { View } from '../../view.ts';
import { isInTrash } from './trashed-apps.ts';

/** When each app and dump went to the trash, in wall ms. Each destruction has its own key. */
export function trashDates({ apps }: Pick<View, 'apps'>): ReadonlyMap<string, number> {
  const dates = new Map<string, number>();
  for (const app of apps.values()) {
    if (app.fate !== undefined && isInTrash(app, 0)) dates.set(`${app.id}.${app.fate.at}`, app.fate.at);
    for (const { id, dump } of dumpsInReach(app, 0)) if (dump !== null) dates.set(id, dump.at);
    for (const { id, at } of replacedInReach(app, 0)) dates.set(id, at);
  }
  return dates;
}

/**
 * The wall time by which a host empties the trash. Any clock may be wrong, so it stops short of the expiry of all that
 * the host has known for less than a week.
 * @param ages for how many ms the agent has run since it first saw each key
 */
export function trashTime(
  dates: ReadonlyMap<string, number>,
  ages: ReadonlyMap<string, number>,
  now: number,
): number {
  return dates
    .entries()
    .filter(([key]) => (ages.get(key) ?? 0) < DUMP_KEPT_MS)
    .reduce((time, [, at]) => Math.min(time, at + DUMP_KEPT_MS - 1), now);
}
