import { remembered } from '../../lib/collections/remembered.ts';
import type { App } from '../apps/app-types.ts';
import { outcomeOf } from '../releases/outcomes/outcome-of.ts';
import type { Outcome } from '../releases/outcomes/outcome-types.ts';
import { newestReleases } from '../releases/release-history.ts';
import type { DeployReport, DeployStatus } from './repository-types.ts';
import { hasErrors } from '../releases/outcomes/has-errors.ts';

const REPLACED = 'Replaced before it was live';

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
  return deploy && withOutcome(deploy, latestOf(app).outcome);
}

/** What became of a commit that the next one has replaced. A build that never ended counts as failed. */
export function shownReplaced(app: App, deploy: DeployReport, reason: string = REPLACED): ShownDeploy {
  const shown = withOutcome(deploy, deploy.status === 'failed' ? null : outcomeOfCommit(app, deploy.commit));
  return shown.status === 'building' || shown.outcome?.state === 'superseded'
    ? { ...shown, status: 'failed', reason }
    : shown;
}

/** The last commit that got a status. A review app's first commit is built by its setup. */
export function lastDeploy({ repository, setup }: App): DeployReport | null {
  if (repository?.deploy != null) return repository.deploy;
  if (setup?.review == null || setup.version === null) return null;
  return { commit: setup.version, status: 'building', reason: null, turn: 0, attempt: 1 };
}

function withOutcome(deploy: DeployReport, outcome: Outcome | null): ShownDeploy {
  if (outcome === null) return { ...deploy, outcome };
  // Clients exit with 1 for `failed`, which they never did while the dynos run.
  if (hasErrors(outcome)) return { ...deploy, outcome, status: 'deployed', reason: null };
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
  // An older agent's release has no outcome. As a deploy it counts as live, but as a config change it mends nothing.
  if (outcomes.at(-1) === null) return null;
  const [best = null] = [
    ...outcomes.filter((each) => each?.state === 'live'),
    ...outcomes.filter(hasErrors),
    ...outcomes.filter((each) => each !== null && each.state !== 'superseded'),
    ...outcomes.filter((each) => each === null),
    ...outcomes,
  ];
  return best;
}
