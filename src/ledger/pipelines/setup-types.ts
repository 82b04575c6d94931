import type { AppId, BlobId, SetupId } from '../../ids.ts';
import type { Scope } from '../../rights.ts';
import type { Layout } from '../apps/layout.ts';
import type { Sealed, UserEmail } from '../values.ts';
import type { ReviewOf } from './pipeline-types.ts';

/** What a file may ask for only with the user's consent. The first four are also Compose's. */
export const CONSENT_KINDS = ['ports', 'folders', 'network', 'privileges', 'apps', 'backups'] as const;
export type ConsentKind = (typeof CONSENT_KINDS)[number];

/** The inputs of an app setup. */
export type SetupWish = {
  readonly setup: SetupId;
  /** UUID of the setup's build. */
  readonly build: string;
  readonly source: BlobId;
  readonly version: string | null;
  readonly env: Readonly<Record<string, Sealed>>;
  /** Overrides the buildpacks in app.json, unless null. */
  readonly buildpacks: readonly string[] | null;
  readonly review: ReviewOf | null;
  /** The scopes of the requester's token, and what they agreed to. Absent for review apps, and before format 24. */
  readonly rights?: { readonly scopes: readonly Scope[]; readonly allow: readonly ConsentKind[] };
};

/** The outcome of an app setup. */
export type SetupEnd = {
  readonly status: 'succeeded' | 'failed';
  readonly reason: string | null;
  /** Errors found in app.json. */
  readonly manifestErrors: readonly string[];
  /** What to do about the add-ons that the setup left out or changed. */
  readonly warnings?: readonly string[];
  readonly postdeploy: { readonly exitCode: number | null; readonly output: string } | null;
};

export type SetupBody =
  /** Requests that the app be set up from a source archive and its app.json. */
  | ({ readonly kind: 'setup.create'; readonly app: AppId; readonly user: UserEmail } & SetupWish)
  /** Records the outcome. A failure is written together with `app.destroy`. */
  | ({ readonly kind: 'setup.settle'; readonly app: AppId; readonly setup: SetupId } & SetupEnd);

export type SetupCommand =
  /** Creates an app, like `app.create`, and requests its setup in the same write. */
  | {
      readonly type: 'setup.create';
      readonly app: AppId;
      readonly name: string | null;
      readonly fallbackName: string;
      readonly stack?: string;
      readonly namesStack?: true;
      /** Where app.json and the app are in the archive. A review app has its pipeline's. */
      readonly layout?: Layout;
      readonly setup: SetupWish;
    }
  /** Records the outcome, unless there already is one. A failure destroys the app. */
  | {
      readonly type: 'setup.settle';
      readonly app: AppId;
      readonly settled: SetupEnd & { readonly setup: SetupId };
    };

export type Setup = SetupWish & {
  readonly user: UserEmail;
  readonly createdAt: number;
  /** Null while the setup is in progress. */
  readonly settled: (SetupEnd & { readonly at: number }) | null;
};
