import type { AppId, OpId, RepositoryId } from '../../ids.ts';
import type { Sealed, UserEmail } from '../values.ts';

/** The repository that an app is automatically deployed from, and the credentials to fetch it. */
export type RepositorySettings = {
  readonly repository: RepositoryId;
  /** Secrets in the URL are sealed in place: see `sealUrl`. */
  readonly url: string;
  /** Null for the repository's default branch. */
  readonly branch: string | null;
  /** Generated per connection for SSH URLs. The public key is an `authorized_keys` line. */
  readonly deployKey: { readonly public: string; readonly private: Sealed } | null;
  /** The secret that webhooks are signed with. */
  readonly hookSecret: Sealed;
  /** For HTTPS fetches and the git host's API. */
  readonly token: Sealed | null;
  /** The user who connected the repository. Deploys are attributed to them. */
  readonly user: UserEmail;
  /** Whether commits marked `[skip ci]` are skipped. Absent before format 13: see `toRepository`. */
  readonly obeysSkipMarks?: boolean;
  /** When the repository was connected, if a setting has changed since. */
  readonly createdAt?: number;
};

/** The status of the most recently handled commit. */
export type DeployStatus = 'building' | 'deployed' | 'failed';

export type DeployReport = {
  readonly commit: string;
  readonly status: DeployStatus;
  /** Why it failed. */
  readonly reason: string | null;
  /** Counts this connection's deploys, so that returning to an earlier commit creates a new release. */
  readonly turn: number;
  /** How many times a peer has started this deploy. */
  readonly attempt: number;
};

export type RepositoryReport = {
  /** Null before the first deploy. */
  readonly deploy: DeployReport | null;
  /** Why the branch cannot be read, or null if it can. */
  readonly trouble: string | null;
  /** The latest deploy request from a user that was handled. */
  readonly answered: OpId | null;
  /** The SSH server's keys from the first connection, in `known_hosts` format. */
  readonly hostKeys: string | null;
  /** Why the git host rejected the last commit status, or why pull requests get no review apps. */
  readonly statusTrouble?: string | null;
  /** The branch's head, if it needs no deploy. */
  readonly skipped?: {
    readonly commit: string;
    readonly reason: string;
    /** The agent that skipped it knew `obeysSkipMarks`. */
    readonly knowsSetting?: true;
  } | null;
};

/** Ops for an app's connected repository. */
export type RepositoryBody =
  | {
      readonly kind: 'repository.set';
      readonly app: AppId;
      /** Null disconnects the repository. */
      readonly settings: RepositorySettings | null;
    }
  /** Requests a check for new commits. */
  | {
      readonly kind: 'repository.ask';
      readonly app: AppId;
      readonly repository: RepositoryId;
      /** A user's request deploys the branch even if its commit was already handled. */
      readonly by: 'user' | 'webhook';
      readonly commit: string | null;
    }
  | ({
      readonly kind: 'repository.report';
      readonly app: AppId;
      readonly repository: RepositoryId;
    } & RepositoryReport);

export type RepositoryCommand =
  | {
      readonly type: 'repository.set';
      readonly app: AppId;
      readonly settings: RepositorySettings | null;
    }
  | { readonly type: 'repository.update'; readonly app: AppId; readonly obeysSkipMarks: boolean }
  | {
      readonly type: 'repository.ask';
      readonly app: AppId;
      readonly repository: RepositoryId;
      readonly by: 'user' | 'webhook';
      readonly commit: string | null;
    }
  | {
      readonly type: 'repository.report';
      readonly app: AppId;
      readonly repository: RepositoryId;
      readonly report: RepositoryReport;
    };

/** The latest request to check for new commits. */
export type Ask = {
  readonly op: OpId;
  readonly by: 'user' | 'webhook';
  readonly commit: string | null;
};

export type Repository = RepositorySettings &
  RepositoryReport & {
    readonly createdAt: number;
    readonly updatedAt: number;
    readonly asked: Ask | null;
  };
