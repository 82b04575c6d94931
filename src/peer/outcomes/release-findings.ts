import { releaseProblem } from '../../api/unattended/release-problem.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Channel } from '../../ledger/notifications/notify-types.ts';
import { newestOutcome } from '../../ledger/releases/outcomes/outcome-of.ts';
import { noticeOf } from '../../notifications/alarms.ts';
import { bad, good, unclear, type Finding } from '../../notifications/finding.ts';

/** One alarm lasts from a failed release to the next live one. Each release that fails in between is a single event. */
export function releaseFindings(app: App, channels: ReadonlyMap<string, Channel>): readonly Finding[] {
  const newest = newestOutcome(app);
  if (newest === null) return [];
  const { release, outcome } = newest;
  const subject = `release/${app.id}`;
  const name = `Release ${release.label} of`;
  if (outcome.state === 'pending') return [unclear(subject)];
  if (outcome.state === 'live') return [good(subject, 'release.ok', `${name} "${app.name}" is live`)];
  const problem = releaseProblem(app);
  if (problem === null) return [];
  const notice = noticeOf('release.failed', problem);
  const alarm = {
    ...bad(subject, 0, notice),
    ...(outcome.cause !== 'release_command' && { explains: app.id }),
  };
  const isFurther = channels
    .values()
    .map(({ told }) => told.get(subject))
    .some((told) => told?.isOpen === true && told.title?.startsWith(name) === false);
  return isFurther ? [alarm, { subject: `release/${release.id}`, state: 'once', notice }] : [alarm];
}
