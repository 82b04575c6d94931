import { remembered } from '../../lib/collections/remembered.ts';
import type { App } from '../apps/app-types.ts';
import { outcomeOf } from '../outcomes/outcome-of.ts';
import type { Outcome } from '../outcomes/outcome-types.ts';
import { newestReleases } from '../releases/release-history.ts';
import type { DeployReport, DeployStatus } from './repository-types.ts';
import { servesWithErrors } from '../outcomes/is-undeployed.ts';

const REPLACED = 'Replaced before it was live';

/** Clients keep waiting while the status is `building`. */
const STATUSES: Readonly<Record<Outcome['state'], DeployStatus>> = {
  pending: 'building',
  live: 'deployed',
  idle: 'deployed',
  failed: 'failed',
  superseded: 'failed',
};

export type ShownDeploy = DeployReport & { readonly outcome: Outcome | null };

type Judged = { readonly outcome: Outcome | null; readonly servesWithErrors: boolean };

const UNJUDGED: Judged = { outcome: null, servesWithErrors: false };

/** The follower asks at every change, and the search may read from disk. */
const latestOf = remembered((app: App) => {
  const deploy = app.repository?.deploy;
  return deploy?.status === 'deployed' ? outcomeOfCommit(app, deploy.commit) : UNJUDGED;
});

/** The latest deploy as users and git hosts see it. In the ledger, `deployed` only means that a release exists. */
export function shownDeploy(app: App): ShownDeploy | null {
  const deploy = app.repository?.deploy ?? null;
  return deploy && withOutcome(deploy, latestOf(app));
}

/** What became of a commit that the next one has replaced. A build that never ended counts as failed. */
export function shownReplaced(app: App, deploy: DeployReport, reason: string = REPLACED): ShownDeploy {
  const shown = withOutcome(
    deploy,
    deploy.status === 'failed' ? UNJUDGED : outcomeOfCommit(app, deploy.commit),
  );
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

function withOutcome(deploy: DeployReport, judged: Judged): ShownDeploy {
  const { outcome } = judged;
  if (outcome === null) return { ...deploy, outcome };
  if (judged.servesWithErrors) return { ...deploy, outcome, status: 'deployed', reason: null };
  const reason = outcome.state === 'superseded' ? REPLACED : outcome.reason;
  return { ...deploy, outcome, status: STATUSES[outcome.state], reason };
}

/** Config changes after a deploy run the same commit. They can mend its outcome, but not spoil a live one. */
function outcomeOfCommit(app: App, commit: string): Judged {
  const outcomes: Judged[] = [];
  for (const release of newestReleases(app)) {
    if (release.slug?.commit !== commit) continue;
    outcomes.push({ outcome: outcomeOf(app, release), servesWithErrors: servesWithErrors(app, release) });
    if (release.cause === 'deploy') break;
  }
  // An older agent's release has no outcome. As a deploy it counts as live, but as a config change it mends nothing.
  if (outcomes.at(-1)?.outcome === null) return UNJUDGED;
  const [best = UNJUDGED] = [
    ...outcomes.filter(({ outcome }) => outcome?.state === 'live'),
    ...outcomes.filter((each) => each.servesWithErrors),
    ...outcomes.filter(({ outcome }) => outcome !== null && outcome.state !== 'superseded'),
    ...outcomes.filter(({ outcome }) => outcome === null),
    ...outcomes,
  ];
  return best;
}
