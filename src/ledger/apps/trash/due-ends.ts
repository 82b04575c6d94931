import type { Fold } from '../../fold-state.ts';
import { DUMP_KEPT_MS, dumpsInReach } from '../../reach.ts';
import { endMark } from './ended-apps.ts';
import type { AppEnd } from './trash-types.ts';
import { isInTrash } from './trashed-apps.ts';

/** The apps that will end when their time is over. */
export function comingEnds({ state }: Fold): readonly AppEnd[] {
  return [...state.apps.values()].flatMap((app) => {
    const mark = app.ended === undefined ? endMark(app) : null;
    return mark === null ? [] : { app: app.id, mark };
  });
}

/**
 * One host ends an app for all, so the date alone is never enough.
 * @param ages for how many ms the agent has run since it first saw each mark
 * @param now wall ms
 */
export function dueEnds(fold: Fold, ages: ReadonlyMap<string, number>, now: number): readonly AppEnd[] {
  return comingEnds(fold).filter(({ app: id, mark }) => {
    const app = fold.view.apps.get(id);
    if (app === undefined || (ages.get(mark) ?? 0) < DUMP_KEPT_MS) return false;
    return !isInTrash(app, now) && dumpsInReach(app, now).length === 0;
  });
}
