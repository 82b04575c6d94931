import type { AppId, OpId } from '../../ids.ts';
import type { FrozenApp } from '../../sites/apps/app-settings.ts';
import type { OfferedStack, Shipment } from '../../sites/files/shipment.ts';
import type { KithPackages } from '../../sites/upgrades/upgrade-part.ts';
import type { SiteId } from '../sites/site-types.ts';
import type { Sealed } from '../values.ts';

/** What goes to the sites: an app, Kith itself, or the office's stack images. */
export type Subject = AppId | 'kith' | 'stack';

export const REASON_LENGTH_MAX = 500;

/** The settings of `sites:deploy`. */
export type RolloutPlan = {
  readonly isOn: boolean;
  /** Null means all sites, also later ones. */
  readonly to: readonly SiteId[] | null;
  readonly first: readonly SiteId[];
  /** Sites that can neither delay nor halt a rollout. */
  readonly skip: readonly SiteId[];
  /** A cron expression for the minutes in which a site may switch. */
  readonly at: string | null;
  readonly waitSeconds: number;
  /** Dynos at each site, by process type, if they differ from the office's. */
  readonly quantities: Readonly<Record<string, number>>;
  /** Raised by each retry. */
  readonly attempt: number;
  /** Sites go back from a failed release even if it may have converted the files of a volume. */
  readonly alwaysGoesBack?: boolean | undefined;
  /** The editions on which an admin holds sites. */
  readonly holds?: Readonly<Record<SiteId, OpId>> | undefined;
};

export type Content =
  | { readonly tag: 'app'; readonly frozen: FrozenApp; readonly shipment: Shipment }
  | { readonly tag: 'stack'; readonly images: readonly OfferedStack[] }
  | { readonly tag: 'kith'; readonly packages: KithPackages };

/** A release with the app's settings at one moment, or a version of Kith. Its id is that of its op. */
export type Edition = EditionFields & { readonly id: OpId };

export type EditionFields = {
  /** One more than that of the previous edition. */
  readonly number: number;
  /** `v7`, or Kith's version. */
  readonly label: string;
  /** A digest of what the edition was made from. Another mark calls for another edition. */
  readonly mark: string;
  readonly content: Content;
  readonly first: readonly SiteId[];
  /** The sites that unfinished rollouts left on earlier editions. */
  readonly held: readonly { readonly edition: OpId; readonly sites: readonly SiteId[] }[];
  /** Marks a return: the labels of the approved editions with the same code and config vars, newest first. */
  readonly returnsTo?: readonly string[] | undefined;
};

export type Progress =
  /** The edition is for the first sites, and for those whose id is at most `upTo`. */
  | { readonly tag: 'rolling'; readonly wave: number; readonly upTo: SiteId }
  /** Only `kept` stay on the edition. */
  | {
      readonly tag: 'halted';
      readonly site: SiteId;
      readonly reason: string;
      readonly kept: readonly SiteId[];
    }
  | { readonly tag: 'done' };

export type Current = {
  readonly edition: Edition;
  readonly progress: Progress;
  /** The op that wrote `progress`, and its time in wall ms. */
  readonly op: OpId;
  readonly at: number;
};

/** Everything that may ever have been sent. Null means all sites. */
export type Sent = { readonly sites: readonly SiteId[] | null; readonly vars: readonly string[] };

export type Rollout = {
  readonly subject: Subject;
  /** Read it with `planOf`. */
  readonly plan: RolloutPlan | null;
  readonly current: Current | null;
  /** The newest edition that passed all waves. */
  readonly approved: Edition | null;
  /** The latest editions that were approved, newest first. */
  readonly passed: readonly Edition[];
  /** Where unfinished rollouts left sites. */
  readonly held: ReadonlyMap<SiteId, Edition>;
  /** The editions that the plan's `holds` name. */
  readonly pinned: ReadonlyMap<SiteId, Edition>;
  /** Each site's own config vars, sealed under `siteVarName`. */
  readonly vars: ReadonlyMap<SiteId, ReadonlyMap<string, Sealed>>;
  readonly sent: Sent;
};

type About = { readonly subject: Subject };
type VarsFields = About & { readonly site: SiteId; readonly config: Readonly<Record<string, Sealed | null>> };
type BeginFields = About & { readonly edition: EditionFields; readonly progress: Progress };

export type RolloutBody =
  | ({ readonly kind: 'rollout.plan'; readonly plan: RolloutPlan } & About)
  | ({ readonly kind: 'rollout.vars' } & VarsFields)
  | ({ readonly kind: 'rollout.begin' } & BeginFields)
  | ({ readonly kind: 'rollout.step'; readonly edition: OpId; readonly progress: Progress } & About);

/** A command with `after` writes nothing unless that op is still the rollout's latest. */
export type RolloutCommand =
  | ({ readonly type: 'rollout.plan'; readonly change: Partial<RolloutPlan> } & About)
  | ({ readonly type: 'rollout.vars' } & VarsFields)
  | ({ readonly type: 'rollout.begin'; readonly after: OpId | null } & BeginFields)
  | ({ readonly type: 'rollout.step'; readonly after: OpId; readonly progress: Progress } & About);
