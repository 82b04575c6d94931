import { backOffMs, type BackOff } from '../../back-off.ts';
import type { DeployReport, Repository } from './repository-types.ts';

/** Stops a build that crashes its peer from moving through the cluster forever. */
export const ATTEMPTS_MAX = 3;
const CHECK_MS = 60_000;
/** Poll interval when webhooks are active, in case one is lost. */
const HOOKED_CHECK_MS = 15 * 60_000;
const RETRY: BackOff = { firstMs: CHECK_MS, maxMs: 15 * 60_000 };
/** Consecutive failed polls before a failure is recorded, so that a restart of the git host goes unreported. */
const QUIET_FAILURES = 3;

export type DeployPlan =
  /** The commit was already handled. */
  | { readonly do: 'nothing' }
  /** Record the status without building. */
  | { readonly do: 'report'; readonly deploy: DeployReport }
  | { readonly do: 'deploy'; readonly deploy: DeployReport };

/**
 * Decides whether to deploy the branch's head. Each commit is tried once, even if its build fails. A new commit, a
 * reset of the branch or a user's request starts a new deploy.
 * @param head the commit that the branch points to
 * @param pushed the commit of the app's latest release from a push or a repository
 */
export function planDeploy(repository: Repository, head: string, pushed: string | null): DeployPlan {
  const { deploy: last } = repository;
  const turn = (last?.turn ?? 0) + 1;
  if (last?.status === 'building' && last.commit === head) {
    // The peer that started this build is gone.
    if (last.attempt < ATTEMPTS_MAX) return { do: 'deploy', deploy: { ...last, attempt: last.attempt + 1 } };
    const reason = `Its build was begun ${last.attempt} times and never ended`;
    return { do: 'report', deploy: { ...last, status: 'failed', reason } };
  }
  const fresh = { commit: head, reason: null, turn, attempt: 1 };
  if (isWished(repository)) return { do: 'deploy', deploy: { ...fresh, status: 'building' } };
  if (last?.commit === head || repository.skipped?.commit === head) return { do: 'nothing' };
  if (pushed === head) return { do: 'report', deploy: { ...fresh, status: 'deployed' } };
  return { do: 'deploy', deploy: { ...fresh, status: 'building' } };
}

/** Whether a user's deploy request is still pending. */
export function isWished({ asked, answered }: Repository): boolean {
  return asked?.by === 'user' && asked.op !== answered;
}

/** The release's synthetic request id, so that two peers running the same deploy create one release. */
export function deployRequest({ repository }: Repository, { turn, commit }: DeployReport): string {
  return `repository/${repository}/${turn}/${commit}`;
}

/**
 * The delay until the next poll.
 * @param failures consecutive failed polls
 * @param isHooked whether webhooks announce new commits
 * @param chance jitter from 0 to 1, so that repositories are not all polled at once
 */
export function nextLookMs(failures: number, isHooked: boolean, chance: number): number {
  if (failures > 0) return backOffMs(RETRY, failures - QUIET_FAILURES + 1, chance);
  return (isHooked ? HOOKED_CHECK_MS : CHECK_MS) * (0.75 + chance / 2);
}

/** Whether a failed poll should be recorded in the ledger. */
export function isTroubleNews(repository: Repository, trouble: string, failures: number): boolean {
  if (repository.trouble === trouble) return isWished(repository);
  const isFirst = repository.deploy === null && repository.trouble === null;
  return isFirst || isWished(repository) || failures % (QUIET_FAILURES * 10) === QUIET_FAILURES;
}
