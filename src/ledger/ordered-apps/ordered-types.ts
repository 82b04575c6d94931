import type { AppId, ReleaseId } from '../../ids.ts';
import type { SlugRef } from '../releases/release-types.ts';
import type { SiteId } from '../sites/site-types.ts';
import type { Sealed } from '../values.ts';
import type { Setting } from './setting.ts';

/** A site follows orders as this user. Like every local user it is an admin, and so may set up database servers. */
export const ORDER_USER = 'local@office';

/** See `src/sites/apps/plan-app.ts`. */
export const STAGES = [
  'switching',
  'releasing',
  'launching',
  'trial',
  'live',
  'reverting',
  'failed',
  'off',
] as const;
export type Stage = (typeof STAGES)[number];

/** What orders have set, and so may remove again. The values of `settings` are null. */
export type Owned = { readonly settings: readonly Setting[]; readonly vars: readonly string[] };

/** The way back from a failed attempt. `label` is the office's name for `release`. */
export type Fallback = {
  readonly release: ReleaseId | null;
  readonly label: string | null;
  readonly settings: readonly Setting[];
  readonly owned: Owned;
};

export type Attempt = {
  /** See `markOf`. Null if the same order may be tried again. */
  readonly mark: string | null;
  /** The mark of the order that was live before. */
  readonly previous: string | null;
  readonly stage: Stage;
  /** The request id of the attempt's release. Empty until it is written. */
  readonly request: string;
  /** The release command has failed once. */
  readonly isRetry?: true;
  /** See `AppOrder.retries`. */
  readonly retries?: number;
  /** See `src/sites/apps/own-code.ts`. */
  readonly keepsCode?: true;
  /** The settings to apply once the release command has succeeded. */
  readonly later: readonly Setting[];
  /** Null once the attempt is over. */
  readonly fallback: Fallback | null;
  readonly reason: string | null;
};

/** See `src/sites/apps/adoption.ts`. */
export type Adoption = {
  /** The vars of earlier orders. They stay until the office has set them too. */
  readonly vars: readonly string[];
  /** Reported until a second order follows the live one with the mark `after`. `replaced` names vars. */
  readonly news: { readonly after: string | null; readonly replaced: readonly string[] } | null;
};

/** How far a site's app has followed its orders. */
export type Ordered = {
  readonly site: SiteId;
  /** The app's id at the office. */
  readonly source: AppId;
  /** The app's name at the office, once that has differed from the site's. */
  readonly name?: string;
  /** Whether the office has `check-releases` on. Recorded only at a site that has it off. */
  readonly isChecked?: boolean;
  /** The order's `strict`: the site stays on failed code that may have changed the app's files. */
  readonly isStrict?: boolean;
  /** Later labels of the office for releases that the site already ran, newest first. */
  readonly aliases?: readonly { readonly label: string; readonly request: string }[];
  /** The request id of the last failed release that stayed, because it may have changed the app's files. */
  readonly stuck?: string;
  readonly adoption?: Adoption;
  /** Rises by one with each write. */
  readonly revision: number;
  /** The next order's slug, or why no host can run it. */
  readonly staged: {
    readonly mark: string;
    readonly slug: SlugRef | null;
    readonly reason: string | null;
  } | null;
  readonly attempt: Attempt | null;
  readonly owned: Owned;
  /** The live copy that each volume was given, by its id. An admin's later choice stays. */
  readonly copies: Readonly<Record<string, 'manual' | 'auto'>>;
};

export type OrderedRelease = {
  readonly cause: 'deploy' | 'rollback';
  readonly description: string;
  readonly request: string;
  readonly slug: SlugRef;
  readonly config: Readonly<Record<string, Sealed | null>>;
};

export type OrderedBody = { readonly kind: 'app.ordered'; readonly app: AppId; readonly record: Ordered };

/** Writes the record and the release together, or neither if another peer has written this revision. */
export type OrderedCommand = {
  readonly type: 'app.ordered';
  readonly app: AppId;
  readonly record: Ordered;
  readonly release?: OrderedRelease;
};
