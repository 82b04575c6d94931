/*
 * How a commit in a connected repository is deployed:
 *
 * 1. `agent/api/resources/repositories.ts` writes `repository.set`, with a new deploy key for SSH URLs. The repository
 *    becomes the duty of one live peer (`src/ledger/repositories/repository-duties.ts`).
 * 2. Any peer can receive a webhook. `agent/api/resources/webhooks.ts` verifies its signature, `src/api/deploys/webhook.ts`
 *    parses it, and a `repository.ask` notifies the assigned peer.
 * 3. That peer polls the branch (see `nextLookMs`) and also checks it after each `repository.ask`.
 *    `src/ledger/repositories/plan-deploy.ts` decides whether the commit is new, and `agent/deploys/git/why-skip.ts` whether
 *    it concerns the app.
 * 4. `agent/deploys/git/remote-repositories.ts` fetches the commit into a quarantine, using the validated address and the
 *    secrets from `agent/deploys/git/remote-way.ts`. It is then deployed like a push (`agent/deploys/git/deploy-push.ts`).
 * 5. `repository.report` records the start and result of the build, and `agent/deploys/repositories/commit-statuses.ts` sends
 *    them to the git host, and then the release's outcome (`src/ledger/repositories/shown-deploy.ts`).
 *    The release uses the deploy's name as its request id, so two peers that deploy the same
 *    commit create one release.
 * 6. If the pipeline enables it, `agent/deploys/repositories/review-requests.ts` compares open pull requests with review apps.
 *    `src/api/pipelines/plan-reviews.ts` decides which apps to create, connect or destroy.
 */

import type { Logger } from 'pino';
import { explain, PlatformError } from '../../../src/errors.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import {
  ATTEMPTS_MAX,
  deployRequest,
  isTroubleNews,
  isWished,
  nextLookMs,
  planDeploy,
} from '../../../src/ledger/repositories/plan-deploy.ts';
import type { FoundRepository } from '../../../src/ledger/repositories/repository-duties.ts';
import type { DeployReport } from '../../../src/ledger/repositories/repository-types.ts';
import { latestPush } from '../../../src/ledger/releases/latest-push.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Remote, Repositories } from '../../../src/interfaces/repositories.ts';
import { mustStillDeploy } from '../../../src/api/deploys/repository.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import type { CommitStatuses } from './commit-statuses.ts';
import { untilNextCheck } from './next-check.ts';
import { remoteOf, tokenOf } from './open-repository.ts';
import { cutReason } from './repository-reports.ts';
import type { RepositoryReports } from './repository-reports.ts';
import { REVIEWS } from './follow-requests.ts';
import { lastDeploy, shownDeploy, shownReplaced } from '../../../src/ledger/repositories/shown-deploy.ts';

export type FollowParts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'command' | 'open' | 'when'>;
  readonly repositories: Repositories;
  readonly statuses: Pick<CommitStatuses, 'tell' | 'tellLater' | 'isOutdated'>;
  readonly reports: Pick<RepositoryReports, 'find' | 'write'>;
  readonly log: Logger;
};

/** Limits concurrent checks, because each briefly runs several processes. */
const LOOKS_MAX = 4;

/** Builds and releases new commits from the repositories assigned to this peer. */
export class RepositoryFollower {
  readonly #parts: FollowParts;
  readonly #looks = new Semaphore(LOOKS_MAX);
  /** By duty, a commit that was reported as replaced while its dynos were starting. It may still become live. */
  readonly #replaced = new Map<string, DeployReport>();

  constructor(parts: FollowParts) {
    this.#parts = parts;
  }

  /** Runs until the repository is disconnected or the duty moves to another peer. */
  async follow(duty: Duty, signal: AbortSignal): Promise<void> {
    let failures = 0;
    while (!signal.aborted) {
      const found = this.#parts.reports.find(duty);
      if (found === null) return;
      const { asked } = found.repository;
      try {
        await this.#look(duty, found, signal);
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        failures += 1;
        await this.#complain(duty, error, failures);
      }
      // The outcome of the last commit is also due if its branch has been deleted since.
      if (!signal.aborted) await this.#tellHost(duty, signal);
      const after = this.#parts.reports.find(duty)?.repository;
      // Rely on webhooks only if one announced the latest deploy. They may have stopped, or not cover this branch.
      const isHooked =
        after?.asked?.by === 'webhook' && after.asked.commit === (after.skipped ?? after.deploy)?.commit;
      const owesStatus = after?.statusTrouble != null || this.#replaced.has(duty.key);
      const waitMs = nextLookMs(failures, isHooked && !owesStatus, Math.random());
      await untilNextCheck(this.#parts.localPeer, waitMs, signal, () => {
        const now = this.#parts.reports.find(duty);
        if (now === null || now.repository.asked?.op !== asked?.op) return true;
        return (
          now.repository.token !== null && this.#parts.statuses.isOutdated(now.app, shownDeploy(now.app))
        );
      });
    }
  }

  async #look(duty: Duty, { app, repository }: FoundRepository, signal: AbortSignal): Promise<void> {
    mustStillDeploy(this.#parts.localPeer.view(), app, repository);
    const remote = remoteOf(this.#parts.localPeer, app.id, repository);
    const { commit, hostKeys } = await this.#looks.run(signal, () =>
      this.#parts.repositories.look(remote, repository.branch, signal),
    );
    if (commit === null) throw new Error(`The repository has no branch "${repository.branch ?? 'HEAD'}"`);
    const plan = planDeploy(repository, commit, latestPush(app)?.commit ?? app.setup?.version ?? null);
    const answered = isWished(repository) ? (repository.asked?.op ?? null) : repository.answered;
    const skipped =
      plan.do === 'nothing' && repository.skipped?.commit === commit ? repository.skipped : null;
    const said = { trouble: null, skipped, hostKeys: repository.hostKeys ?? hostKeys };
    if (plan.do === 'nothing') {
      if (repository.trouble !== null || skipped !== (repository.skipped ?? null))
        await this.#parts.reports.write(duty, said);
      return;
    }
    const reason =
      plan.do === 'deploy' ? await this.#whySkip({ app, repository }, remote, commit, signal) : null;
    if (reason !== null) {
      await this.#parts.reports.write(duty, { ...said, skipped: { commit, reason, knowsSetting: true } });
      return;
    }
    const last = lastDeploy(app);
    if (last !== null && last.commit !== commit) await this.#tellHost(duty, signal, last);
    // Record the attempt first, so that a build that crashes this host is not retried forever.
    await this.#parts.reports.write(duty, { ...said, answered, deploy: plan.deploy });
    await this.#tellHost(duty, signal);
    if (plan.do === 'report') return;
    const deploy = await this.#deploy(
      { app, repository },
      { ...remote, hostKeys: said.hostKeys },
      plan.deploy,
      signal,
    );
    // The peer that takes over repeats the deploy or finds it finished.
    if (signal.aborted) return;
    await this.#parts.reports.write(duty, { deploy });
  }

  /**
   * Sends the deploy's status to the git host, if the repository has an API token.
   * @param replaced a deploy that the next commit follows, whose pending status would stay for ever
   */
  async #tellHost(duty: Duty, signal: AbortSignal, replaced?: DeployReport): Promise<void> {
    const found = this.#parts.reports.find(duty);
    if (found === null) return;
    const { app, repository } = found;
    const localPeer = this.#parts.localPeer;
    const token = tokenOf(localPeer, app.id, repository);
    const deploy = replaced === undefined ? shownDeploy(app) : shownReplaced(app, replaced);
    if (token === null || deploy === null) return;
    this.#correctReplaced(duty, found);
    if (replaced !== undefined && deploy.outcome?.state === 'pending') this.#replaced.set(duty.key, replaced);
    const { url } = remoteOf(localPeer, app.id, repository);
    const trouble = await this.#parts.statuses.tell(app, { url, token }, deploy, signal);
    if (trouble === undefined || signal.aborted) return;
    if (trouble === null && repository.statusTrouble?.startsWith(REVIEWS) === true) return;
    const statusTrouble = trouble === null ? null : cutReason(trouble);
    if (statusTrouble !== (repository.statusTrouble ?? null))
      await this.#parts.reports.write(duty, { statusTrouble });
  }

  #correctReplaced(duty: Duty, { app }: FoundRepository): void {
    const replaced = this.#replaced.get(duty.key);
    if (replaced === undefined) return;
    const shown = shownReplaced(app, replaced);
    if (shown.outcome?.state === 'pending') return;
    this.#replaced.delete(duty.key);
    if (shown.status === 'deployed') this.#parts.statuses.tellLater(app, shown);
  }

  /** The first deploy, a user's request and an unfinished deploy are never skipped. */
  async #whySkip(
    { app, repository }: FoundRepository,
    remote: Remote,
    commit: string,
    signal: AbortSignal,
  ): Promise<string | null> {
    const { deploy: last, branch } = repository;
    if (last === null || last.status === 'building' || isWished(repository)) return null;
    // After a failed build, even a commit that only reverts it must replace the failure.
    const since = last.status === 'deployed' ? (latestPush(app)?.commit ?? last.commit) : null;
    return await this.#parts.repositories
      .whySkip({ app, remote, branch, commit, since, tried: last.commit }, signal)
      .catch((error: unknown) => {
        // The deploy records this once, instead of a download at every check.
        if (error instanceof PlatformError && error.code === 'too_large') return null;
        throw error;
      });
  }

  async #deploy(
    { app, repository }: FoundRepository,
    remote: Remote,
    report: DeployReport,
    signal: AbortSignal,
  ): Promise<DeployReport> {
    const { localPeer, repositories, log } = this.#parts;
    const request = deployRequest(repository, report);
    const { commit } = report;
    const { user, branch } = repository;
    const reason = await repositories
      .deploy({ app, user, remote, branch, commit, request }, signal)
      .catch((error: unknown) => {
        // The network, or a peer with the app's git history, may be back by the next check.
        const isLasting = error instanceof PlatformError && error.code === 'too_large';
        if (!isLasting && report.attempt < ATTEMPTS_MAX) throw error;
        log.info({ app: app.id, commit, err: error }, 'failed to deploy a commit from a repository');
        return explain(error);
      });
    // Another peer that also believed it had the duty may have released the commit first.
    const releases = localPeer.view().apps.get(app.id)?.releases.values() ?? [];
    const isReleased = reason === null || [...releases].some((release) => release.request === request);
    return {
      ...report,
      status: isReleased ? 'deployed' : 'failed',
      reason: isReleased ? null : cutReason(reason),
    };
  }

  async #complain(duty: Duty, error: unknown, failures: number): Promise<void> {
    const found = this.#parts.reports.find(duty);
    const trouble = cutReason(explain(error));
    this.#parts.log.info({ duty: duty.key, failures, err: error }, 'repository check failed');
    if (found === null || !isTroubleNews(found.repository, trouble, failures)) return;
    const answered =
      found.repository.asked?.by === 'user' ? found.repository.asked.op : found.repository.answered;
    await this.#parts.reports.write(duty, { trouble, answered });
  }
}
