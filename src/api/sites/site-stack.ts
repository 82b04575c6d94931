import { REASON_LENGTH_MAX } from '../../ledger/rollouts/rollout-types.ts';
import { hasReached, rolloutOf, sendsStacks } from '../../ledger/rollouts/rollouts.ts';
import type { SiteLink } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import { plainLine } from '../../lib/text/plain-text.ts';
import type { Reports } from '../../sites/rollouts/sights.ts';
import { wantedStacks } from '../../sites/stacks/office-stacks.ts';
import { STACK_PART } from '../../sites/stacks/stack-part.ts';

export type SiteStack = {
  /** `own` if the site takes no stack from this cluster, and `waiting` if it has the image but has yet to restart apps. */
  readonly state: 'own' | 'behind' | 'waiting' | 'held' | 'current';
  readonly reason: string | null;
};

/** Null unless this cluster sends its stacks to that site. */
export function siteStack(view: View, links: Reports, { id, side, purpose }: SiteLink): SiteStack | null {
  if (side !== 'office' || purpose !== 'apps' || !sendsStacks(view) || links.contact(id).lastAt === null)
    return null;
  const report = links.reportOf(id, STACK_PART);
  if (report === null) return { state: 'own', reason: 'New stacks need Kith 0.16.0 at the site' };
  if (report.state === 'unused') return { state: 'own', reason: null };
  // Text in backticks would be shown like a command that Kith recommends.
  const apps = plainLine(report.apps ?? '', REASON_LENGTH_MAX).replaceAll('`', '"');
  if (report.state === 'held') return { state: 'held', reason: `The new stack is held back for ${apps}` };
  const behind = (why: string): SiteStack => ({ state: 'behind', reason: `The new stack ${why}` });
  const [{ current }, wanted] = [rolloutOf(view, 'stack'), wantedStacks(view)];
  if ('why' in wanted) return behind(`is not sent, because ${wanted.why}`);
  if (current?.edition.mark !== wanted.mark) return behind('has not left this cluster yet');
  if (!hasReached(current, id)) return behind('waits for earlier sites');
  if (report.edition !== current.edition.id || report.state === 'preparing')
    return behind('has not arrived yet');
  return report.state === 'waiting'
    ? { state: 'waiting', reason: `The new stack waits for a restart of ${apps}` }
    : { state: 'current', reason: null };
}
