import { remembered } from '../../collections/remembered.ts';
import type { App } from '../apps/app-types.ts';
import { outcomeOf } from '../releases/outcomes/outcome-of.ts';
import type { Outcome } from '../releases/outcomes/outcome-types.ts';
import { newestReleases } from '../releases/release-history.ts';
import type { DeployReport, DeployStatus } from './repository-types.ts';

export const REPLACED = 'Replaced before it was live';

/** Older clients know only these statuses, and keep waiting while it is `building`. */
const STATUSES: Readonly<Record<Outcome['state'], DeployStatus>> = {
  pending: 'building',
  live: 'deployed',
  idle: 'deployed',
  failed: 'failed',
  superseded: 'failed',
};

export type ShownDeploy = DeployReport & { readonly outcome: Outcome | null };

/** The follower asks at every change, and the search may read from disk. */
const latestOf = remembered((app: App) => {
  const deploy = app.repository?.deploy;
  return { outcome: deploy?.status === 'deployed' ? outcomeOfCommit(app, deploy.commit) : null };
});

/** The latest deploy as users and git hosts see it. In the ledger, `deployed` only means that a release exists. */
export function shownDeploy(app: App): ShownDeploy | null {
  const deploy = app.repository?.deploy ?? null;
  const { outcome } = latestOf(app);
  if (deploy === null || outcome === null) return deploy && { ...deploy, outcome };
  const reason = outcome.state === 'superseded' ? REPLACED : outcome.reason;
  return { ...deploy, outcome, status: STATUSES[outcome.state], reason };
}

/** Config changes after a deploy run the same commit. They can mend its outcome, but not spoil a live one. */
function outcomeOfCommit(app: App, commit: string): Outcome | null {
  const outcomes: (Outcome | null)[] = [];
  for (const release of newestReleases(app)) {
    if (release.slug?.commit !== commit) continue;
    outcomes.push(outcomeOf(app, release));
    if (release.cause === 'deploy') break;
  }
  const [best = null] = [
    ...outcomes.filter((each) => each === null || each.state === 'live'),
    ...outcomes.filter((each) => each?.state !== 'superseded'),
    ...outcomes,
  ];
  return best;
}
