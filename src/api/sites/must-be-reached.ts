import { PlatformError } from '../../errors.ts';
import {
  isApp,
  deployCommand,
  hasReached,
  isTarget,
  liveRollouts,
  planOf,
  subjectName,
} from '../../ledger/rollouts/rollouts.ts';
import type { Subject } from '../../ledger/rollouts/rollout-types.ts';
import type { SiteLink } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';

/** Until a rollout reaches a site, a restored office would order the release from its backup there. */
export function mustBeReached(
  view: View,
  { id, name }: Pick<SiteLink, 'id' | 'name'>,
  isPreparing: (subject: Subject) => boolean,
): void {
  for (const { subject, current } of liveRollouts(view)) {
    if (!isApp(subject) || !isTarget(planOf(view, subject), id)) continue;
    if (!isPreparing(subject) && (current === null || hasReached(current, id))) continue;
    throw new PlatformError(
      'conflict',
      `Cannot overrule "${name}" yet: the rollout of "${subjectName(view, subject)}" has not reached it, so it would get an older release`,
      {
        hint: `Wait for its wave, or make it the first site: ${deployCommand(view, subject)} --first ${name}`,
      },
    );
  }
}
