import { randomUUID } from 'node:crypto';
import type { Logger } from 'pino';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId, BlobId, RepositoryId } from '../../../src/ids.ts';
import { isExposed } from '../../../src/ledger/thefts/exposed.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Pipeline } from '../../../src/ledger/pipelines/pipeline-types.ts';
import type { Repository } from '../../../src/ledger/repositories/repository-types.ts';
import { roleOf } from '../../../src/api/access.ts';
import { isLocalUser } from '../../../src/ledger/access/permissions.ts';
import type { PullRequest } from '../../../src/api/deploys/git-host.ts';
import { uuidOf } from '../../../src/lib/names/uuids.ts';
import { hasNewcomer, planReviews, reviewedBy } from '../../../src/api/pipelines/plan-reviews.ts';
import type { ReviewStep } from '../../../src/api/pipelines/plan-reviews.ts';
import { DEPLOY_KEY, HOOK_SECRET, REPOSITORY_TOKEN } from '../../../src/api/deploys/repository.ts';
import { reviewAppName } from '../../../src/api/pipelines/review-app.ts';
import { openUrl, sealUrl } from '../../../src/lib/names/secret-url.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Remote, Repositories } from '../../../src/interfaces/repositories.ts';
import type { CommitStatuses } from './commit-statuses.ts';
import type { GitHostClient } from './git-host-client.ts';
import { remoteOf } from './open-repository.ts';
import { latestPush } from '../../../src/ledger/releases/latest-push.ts';

export type ReviewParts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'command' | 'seal' | 'open'>;
  readonly repositories: Pick<Repositories, 'archive' | 'whySkip'>;
  readonly client: Pick<GitHostClient, 'openRequests'>;
  readonly statuses: Pick<CommitStatuses, 'tell'>;
  /** Copies an archive to other peers, one of which may have to set the app up. */
  readonly replicate: (source: BlobId, signal: AbortSignal) => Promise<void>;
  readonly log: Logger;
};

const TRIES_MAX = 3;

type Failure = { readonly times: number; readonly error: unknown };

type Source = { readonly app: App; readonly repository: Repository; readonly token: string };

/**
 * Creates a review app for each open pull request, connects it to the branch, and destroys it when the pull request
 * closes.
 */
export class ReviewRequests {
  readonly #parts: ReviewParts;
  /**
   * Failures at the last check, by source app and then review app. Limits retries, so that a failing fetch is not
   * repeated every minute.
   */
  readonly #failed = new Map<AppId, ReadonlyMap<string, Failure>>();
  /** The commits of open pull requests that need no review app, by source app. */
  readonly #skipped = new Map<AppId, Set<string | null>>();

  constructor(parts: ReviewParts) {
    this.#parts = parts;
  }

  /** Whether pull requests in this app's repository get review apps. */
  isWanted(app: App): boolean {
    return reviewedBy(this.#parts.localPeer.view(), app) !== null;
  }

  /** Whether a review app is ready to be connected to its branch. No webhook announces that. */
  isDue(app: App): boolean {
    const view = this.#parts.localPeer.view();
    const pipeline = reviewedBy(view, app);
    return pipeline !== null && hasNewcomer(view, pipeline);
  }

  /** @throws Error if the pull requests cannot be read or a step for a review app fails */
  async look(source: Source, signal: AbortSignal): Promise<void> {
    const { localPeer, client } = this.#parts;
    const { app, repository, token } = source;
    const pipeline = reviewedBy(localPeer.view(), app);
    if (pipeline === null) return;
    mustMakeApps(localPeer, repository);
    const remote = remoteOf(localPeer, app.id, repository);
    const open = await client.openRequests(remote.url, token, signal);
    const before = this.#failed.get(app.id);
    const failed = new Map<string, Failure>();
    this.#failed.set(app.id, failed);
    const skipped = new Set(
      open.map(({ commit }) => commit).filter((commit) => this.#skipped.get(app.id)?.has(commit)),
    );
    this.#skipped.set(app.id, skipped);
    for (const step of planReviews(localPeer.view(), pipeline, open, skipped)) {
      signal.throwIfAborted();
      // Failures count per step, so that an app that could not be updated is still destroyed.
      const id = `${step.do} ${typeof step.app === 'string' ? step.app : step.app.id}`;
      const last = before?.get(id);
      if (last !== undefined && last.times >= TRIES_MAX) {
        failed.set(id, last);
        continue;
      }
      // One failing review app must not block the others.
      await this.#take(step, source, remote, pipeline, signal).catch((error: unknown) => {
        failed.set(id, { times: (last?.times ?? 0) + 1, error });
      });
    }
    const [failure] = failed.values();
    if (failure !== undefined) throw failure.error;
  }

  async #take(
    step: ReviewStep,
    source: Source,
    remote: Remote,
    pipeline: Pipeline,
    signal: AbortSignal,
  ): Promise<void> {
    const { localPeer, statuses, log } = this.#parts;
    const { user } = source.repository;
    const by = { user, request: null };
    const at = { url: remote.url, token: source.token };
    switch (step.do) {
      case 'create':
        await this.#create(step, source, remote, pipeline, signal);
        return;
      case 'connect':
        await localPeer.command(connection(localPeer, source, step.app, step.request), by);
        return;
      case 'update': {
        const { repository } = step.app;
        if (repository === null) return;
        const ask = { type: 'repository.ask', app: step.app.id, by: 'webhook' } as const;
        await localPeer.command({ ...ask, repository: repository.repository, commit: step.commit }, by);
        return;
      }
      case 'tell': {
        const { commit, reason } = step;
        await statuses.tell(step.app, at, { commit, status: 'failed', reason, turn: 0 }, signal);
        return;
      }
      case 'destroy':
        log.info(
          { app: step.app.id, name: step.app.name },
          'destroying the review app of a closed pull request',
        );
        // Disconnect first, so that `planReviews` can distinguish this from an app that a user destroyed.
        await localPeer.command({ type: 'repository.set', app: step.app.id, settings: null }, by);
        await localPeer.command({ type: 'app.destroy', app: step.app.id }, by);
        return;
    }
  }

  async #create(
    { app, setup, request }: Extract<ReviewStep, { do: 'create' }>,
    source: Source,
    remote: Remote,
    pipeline: Pipeline,
    signal: AbortSignal,
  ): Promise<void> {
    const { localPeer, repositories, replicate, statuses } = this.#parts;
    const { number, branch, commit } = request;
    const since = latestPush(source.app)?.commit ?? null;
    const question = { app: source.app, remote, branch, commit, since, isPullRequest: true };
    if ((await repositories.whySkip(question, signal)) !== null) {
      this.#skipped.get(source.app.id)?.add(commit);
      return;
    }
    const archive = await repositories.archive(remote, branch, commit, signal);
    await replicate(archive, signal);
    const review = { pipeline: pipeline.id, branch, prNumber: number };
    const name = reviewAppName(localPeer.view(), pipeline, review, app.slice(0, 4));
    await localPeer.command(
      {
        type: 'setup.create',
        app,
        name,
        fallbackName: name,
        setup: {
          setup,
          build: uuidOf('review-build', app),
          source: archive,
          version: commit,
          env: {},
          buildpacks: null,
          review,
        },
      },
      { user: source.repository.user, request: null },
    );
    const made = localPeer.view().apps.get(app);
    if (made === undefined) return;
    const at = { url: remote.url, token: source.token };
    await statuses.tell(made, at, { commit, status: 'building', reason: null, turn: 0 }, signal);
  }
}

/**
 * The command that connects a review app to the source app's repository. Secrets are sealed per app, so they are sealed
 * again for the review app.
 */
function connection(
  localPeer: Pick<LocalPeer, 'seal' | 'open' | 'view'>,
  { app: from, repository, token }: Source,
  { id: app }: App,
  { branch }: PullRequest,
): Parameters<LocalPeer['command']>[0] {
  const again = (name: string, sealed: Uint8Array): Uint8Array =>
    localPeer.seal(app, name, localPeer.open(from.id, name, sealed));
  const { deployKey, hookSecret, user, obeysSkipMarks = true } = repository;
  const url = openUrl(repository.url, (sealed) => localPeer.open(from.id, REPOSITORY_TOKEN, sealed));
  return {
    type: 'repository.set',
    app,
    settings: {
      repository: uuidOf('review-repository', app) as RepositoryId,
      url: sealUrl(url, (secret) => localPeer.seal(app, REPOSITORY_TOKEN, secret)),
      branch,
      deployKey:
        deployKey === null
          ? null
          : { public: deployKey.public, private: again(DEPLOY_KEY, deployKey.private) },
      // A copy of a stolen secret would count as a safe one.
      hookSecret: isExposed(localPeer.view(), hookSecret)
        ? localPeer.seal(app, HOOK_SECRET, randomUUID())
        : again(HOOK_SECRET, hookSecret),
      token: localPeer.seal(app, REPOSITORY_TOKEN, token),
      user,
      obeysSkipMarks,
    },
  };
}

function mustMakeApps(localPeer: Pick<LocalPeer, 'view'>, { user }: Repository): void {
  const role = roleOf(localPeer.view(), user);
  if (isLocalUser(user) || role === 'admin' || role === 'member') return;
  throw new PlatformError(
    'forbidden',
    `Cannot create review apps: ${user}, who connected the repository, may not create apps`,
    { hint: 'Ask a cluster member to reconnect it: kith repo:connect URL -a APP' },
  );
}
