import type { Logger } from 'pino';
import type { PeerId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Repositories } from '../../../src/interfaces/repositories.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { closeIfAbandoned } from './close-if-abandoned.ts';
import { CommitStatuses } from './commit-statuses.ts';
import { RepositoryFollower } from './follow-repository.ts';
import { followRequests } from './follow-requests.ts';
import { GitHostClient } from './git-host-client.ts';
import { RepositoryReports } from './repository-reports.ts';
import { ReviewRequests } from './review-requests.ts';

export type OpenFollowerParts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'command' | 'seal' | 'open' | 'when'>;
  readonly repositories: Repositories;
  readonly bestUrl: (app: App) => string;
  readonly blobs: Pick<Blobs, 'replicate'>;
  /** Other peers that can store copies of blobs. */
  readonly others: () => readonly PeerId[];
  readonly tasks: Tasks;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

/** Copies of a review app's source archive on other peers. */
const COPIES = 2;
const REPLICATE_MS = 60_000;

/** Creates the worker for repository duties. It follows both the branch and the pull requests. */
export function openFollower(parts: OpenFollowerParts): (duty: Duty, signal: AbortSignal) => Promise<void> {
  const { localPeer, repositories, bestUrl, blobs, others, log } = parts;
  const client = new GitHostClient(() => ({ allowed: localPeer.view().allowedNetworks, trustsProxy: true }));
  const statuses = new CommitStatuses({
    client,
    webUrl: bestUrl,
    onPending: (status) => parts.tasks.run('watch a commit status', () => closeIfAbandoned(parts, status)),
  });
  const reviews = new ReviewRequests({
    localPeer,
    repositories,
    client,
    statuses,
    replicate: async (source, signal) => {
      const within = AbortSignal.any([signal, AbortSignal.timeout(REPLICATE_MS)]);
      await blobs.replicate(source, others(), COPIES, within);
    },
    log,
  });
  const reports = new RepositoryReports(localPeer);
  const branches = new RepositoryFollower({ localPeer, repositories, statuses, reports, log });
  return async (duty, signal) => {
    const stop = new AbortController();
    const either = AbortSignal.any([signal, stop.signal]);
    const both = [
      branches.follow(duty, either),
      followRequests({ localPeer, reports, reviews, log }, duty, either),
    ];
    try {
      await Promise.all(both);
    } finally {
      // If one loop fails, stop the other, so that the duty restarts both.
      stop.abort();
      await Promise.allSettled(both);
    }
  };
}
