import type { App } from '../apps/app-types.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { mustApp } from '../apps/decide-app.ts';
import { routingDrafts } from '../traffic/decide-routing.ts';
import { coupledApps, inheritedBy, standInRules } from './review-rules.ts';

/**
 * Gives review apps their own rules in place of those that they are about to lose. Write these drafts first.
 * @param isLeaving names the apps that leave their pipeline, or that enter or leave its review stage
 */
export function keepReviewsClosed(fold: Fold, isLeaving: (app: App) => boolean): readonly OpDraft[] {
  return coupledApps(fold.view.apps).flatMap((app) => {
    const kept = isLeaving(app) ? [] : inheritedBy(fold.view, app, isLeaving);
    const lost = inheritedBy(fold.view, app).filter(
      ({ rule, from }) => !kept.some((each) => each.rule === rule && (rule !== 'deny' || each.from === from)),
    );
    return routingDrafts(mustApp(fold, app.id).state, Object.fromEntries(standInRules(app, lost)));
  });
}
