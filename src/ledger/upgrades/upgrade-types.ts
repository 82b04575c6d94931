import type { BlobId, OpId, PeerId } from '../../ids.ts';

/** The version of Kith that all hosts should run. Each attempt has a new id. */
export type UpgradeTarget = {
  readonly id: string;
  readonly version: string;
  /** The package with its dependencies as `.tar.zst`, by architecture. */
  readonly bundles: Readonly<Record<string, BlobId>>;
  /** Hosts that run a newer version switch too. */
  readonly mayDowngrade: boolean;
  /** In a cluster with sites: the signed Debian packages by architecture, for sites that verify them too. */
  readonly signed?: {
    readonly key: string;
    readonly files: Readonly<Record<string, { readonly blob: BlobId; readonly signature: string }>>;
  };
};

export const UPGRADE_STAGES = ['ready', 'switching', 'done', 'skipped', 'failed'] as const;
export type UpgradeStage = (typeof UPGRADE_STAGES)[number];
export const NOTE_LENGTH_MAX = 500;
export const SIGNATURE_LENGTH_MAX = 10_000;

export type UpgradeReport = { readonly upgrade: string; readonly stage: UpgradeStage; readonly note: string };

export type Upgrade = UpgradeTarget & { readonly reports: ReadonlyMap<PeerId, UpgradeReport> };

/** What an order covers. With `overrules`, it may undo an admin's own choice, such as edited scripts. */
type Ordered = { readonly tag: 'ordered'; readonly target: string; readonly overrules?: true };

/** An admin's word on a step of `src/hosts/upgrades/upgrade-steps.ts`. `open` takes a refusal back. */
export type StepChoice = Ordered | { readonly tag: 'declined' } | { readonly tag: 'open' };

export type StepOrder = Ordered & { readonly order: OpId };

/** The key of the duty that watches servers' failed steps. */
export const FAILED_STEPS = 'failed-steps';

export type StepRecord =
  | StepOrder
  | { readonly tag: 'failed'; readonly target: string; readonly failure: string; readonly order: OpId }
  | { readonly tag: 'declined' };

/** In the op of an upgrade step: the time of the write that it replaces, or 0. */
export type StepMark = { readonly stepAfter?: number };

type ChoiceFields = { readonly step: string; readonly choice: StepChoice };
/** Uses an order up. */
type EndFields = { readonly step: string; readonly order: OpId; readonly failure: string | null };
/** A null target cancels the upgrade. */
type SetFields = { readonly target: UpgradeTarget | null };
/** The SSH public key that must have signed a package. Null accepts every package. */
type KeyFields = { readonly key: string | null };
type ReportFields = { readonly peer: PeerId; readonly report: UpgradeReport };

export type UpgradeBody =
  | ({ readonly kind: 'step.choose' } & ChoiceFields)
  | ({ readonly kind: 'step.end' } & EndFields)
  | ({ readonly kind: 'upgrade.key' } & KeyFields)
  | ({ readonly kind: 'upgrade.set' } & SetFields)
  | ({ readonly kind: 'upgrade.report' } & ReportFields);

export type UpgradeCommand =
  | { readonly type: 'step.choose'; readonly choices: readonly ChoiceFields[] }
  | ({ readonly type: 'step.end' } & EndFields)
  | ({ readonly type: 'upgrade.key' } & KeyFields)
  | ({ readonly type: 'upgrade.set' } & SetFields)
  | ({ readonly type: 'upgrade.report' } & ReportFields);
