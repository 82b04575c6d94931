import type { SiteLinks } from '../../interfaces/site-links.ts';
import type { Rollout, Subject } from '../../ledger/rollouts/rollout-types.ts';
import { planOf, targetsOf } from '../../ledger/rollouts/rollouts.ts';
import type { SiteId } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import { APPS_PART, type AppReport } from '../apps/apps-part.ts';
import { UPGRADE_PART } from '../upgrades/upgrade-part.ts';
import type { SiteSight, Standing } from './waves.ts';
import { stackSights } from '../stacks/office-stacks.ts';

export type Reports = Pick<SiteLinks, 'contact' | 'reportOf'>;
export type SubjectReport = Pick<AppReport, 'state' | 'running' | 'reason' | 'varsMark' | 'code'> & {
  readonly edition: string | null;
};

const STANDINGS: Readonly<Record<AppReport['state'], Standing>> = {
  off: 'behind',
  preparing: 'behind',
  waiting: 'behind',
  releasing: 'switching',
  crashing: 'switching',
  live: 'live',
  failed: 'failed',
  changed: 'changed',
};

export function reportAbout(links: Reports, subject: Subject, site: SiteId): SubjectReport | null {
  if (subject === 'kith') return links.reportOf(site, UPGRADE_PART);
  const report = links.reportOf(site, APPS_PART)?.apps.find(({ app }) => app === subject);
  return report === undefined ? null : { ...report, edition: report.version };
}

/** The progress of each of the plan's sites towards the current edition. */
export function sightsOf(view: View, links: Reports, rollout: Rollout): readonly SiteSight[] {
  const { subject, current, pinned } = rollout;
  if (subject === 'stack') return stackSights(view, links, rollout);
  const plan = planOf(view, subject);
  return targetsOf(view, plan).map(({ id }) => {
    const report = reportAbout(links, subject, id);
    return {
      id,
      isFirst: plan.first.includes(id),
      isSkipped: plan.skip.includes(id) || pinned.has(id),
      isOnlyHeld: !plan.skip.includes(id) && pinned.has(id),
      isConnected: links.contact(id).isConnected,
      standing:
        report !== null && report.edition === current?.edition.id ? STANDINGS[report.state] : 'behind',
      isStuck: report?.code === 'stuck',
      // Text in backticks would be shown like a command that Kith recommends.
      reason: report?.reason?.replaceAll('`', '"') ?? null,
    };
  });
}
