import type { AddonId, AppId, AttachmentId, BlobId, OpId, ReleaseId } from '../../ids.ts';
import type { Sealed, UserEmail } from '../values.ts';
import type { Rotation, RotationStage } from './rotation.ts';

/** Sealed values, keyed by the var names in the provider's manifest. Null marks a removed var. */
export type SealedConfig = Readonly<Record<string, Sealed | null>>;

/** An attachment as recorded in a release. */
export type Attached = {
  readonly addon: AddonId;
  readonly name: string;
  /** The part of the add-on that is attached, e.g. `credential:reader`. Null for the whole add-on. */
  readonly namespace: string | null;
  /** `acme-redis:mini` */
  readonly plan: string;
  /** The add-on's `configVersion` when the release was written, or null if it had no config yet. */
  readonly config: string | null;
};

/**
 * An add-on's status at its provider.
 * `asking`: the request is about to be sent, so the add-on may exist even if no response arrives.
 * `provisioning`: the provider accepted the request and will finish later.
 */
export type AddonSettlement = {
  readonly state: 'asking' | 'provisioning' | 'provisioned' | 'refused' | 'deprovisioned';
  readonly providerId: string | null;
  /** Shown to the user. */
  readonly message: string | null;
  /** The URL where the provider wants to receive the app's logs, sealed under `ADDON_DRAIN_KEY`. */
  readonly drainUrl: Sealed | null;
};

/** The data of a destroyed add-on, in a file that its provider can restore. */
export type StoredDump = { readonly archive: BlobId; readonly bytes: number };

/** `at` is in wall ms. */
export type ReplacedData = StoredDump & { readonly id: AddonId; readonly at: number };

/** Add-on ops. `app` owns the add-on, and that app's home peer writes them. */
export type AddonBody =
  /** Requests an add-on. The peer with the add-on's duty contacts the provider. */
  | {
      readonly kind: 'addon.create';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly name: string;
      readonly service: string;
      readonly plan: string;
      /** Prefix of the add-on's config var names, e.g. `REDIS`. */
      readonly prefix: string;
      /** A JSON object, sealed as `ADDON_OPTIONS_KEY`. */
      readonly options: Sealed;
      /** The first attachment, created once the provider accepts the request. */
      readonly attachment: { readonly id: AttachmentId; readonly name: string };
      readonly user: UserEmail;
      /** A destroyed add-on whose dump is restored into this one. */
      readonly from?: AddonId;
      readonly isHeir?: true;
    }
  | ({ readonly kind: 'addon.settle'; readonly app: AppId; readonly addon: AddonId } & AddonSettlement)
  /** Changes some of the add-on's config vars. */
  | {
      readonly kind: 'addon.config';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly config: SealedConfig;
    }
  | {
      readonly kind: 'addon.rename';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly name: string;
    }
  /** Requests a plan change. `from` is the current plan. */
  | {
      readonly kind: 'addon.plan';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly plan: string;
      readonly from: string;
    }
  /** Records the provider's response to a plan change. */
  | {
      readonly kind: 'addon.answer';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly change: OpId;
      readonly done: boolean;
      readonly message: string | null;
    }
  /** Records a stage of credential rotation: see `src/ledger/addons/rotation.ts`. */
  | {
      readonly kind: 'addon.rotate';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly stage: RotationStage;
    }
  /** Requests deletion of the add-on. `reason` is set if the request did not come from a user. */
  | {
      readonly kind: 'addon.destroy';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly reason: string | null;
    }
  /**
   * Records the dump of a destroyed add-on. `stored` is null if there was no data or the dump was discarded. `fault` is
   * why the dump failed; the provider is not asked to delete anything until a later op clears it.
   */
  | {
      readonly kind: 'addon.dump';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly stored: StoredDump | null;
      readonly fault: string | null;
      /** True if the data was discarded, and false once a backup has replaced it. */
      readonly isLost?: boolean;
      /**
       * Makes this the dump of a live add-on from before a restore. `addon` is then the id of the copy. No add-on has that id.
       */
      readonly replaced?: AddonId;
    };

/** Key names for sealing the add-on values that are not config vars. */
export const ADDON_OPTIONS_KEY = 'addon options';
export const ADDON_DRAIN_KEY = 'addon drain';

export type AddonCommand =
  /**
   * `confirm` is the app's name if existing config vars may be overwritten. `willSet` lists the var names in the
   * manifest.
   */
  | {
      readonly type: 'addon.create';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly name: string;
      readonly service: string;
      readonly plan: string;
      readonly options: Sealed;
      readonly attachment: { readonly id: AttachmentId; readonly name: string };
      readonly prefix: string;
      readonly willSet: readonly string[];
      readonly confirm: string | null;
      readonly from?: AddonId;
    }
  | ({
      readonly type: 'addon.settle';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly config: SealedConfig;
    } & AddonSettlement)
  | {
      readonly type: 'addon.config';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly config: SealedConfig;
    }
  | { readonly type: 'addon.rename'; readonly app: AppId; readonly addon: AddonId; readonly name: string }
  | { readonly type: 'addon.plan'; readonly app: AppId; readonly addon: AddonId; readonly plan: string }
  | {
      readonly type: 'addon.answer';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly change: OpId;
      readonly done: boolean;
      readonly message: string | null;
      readonly config: SealedConfig;
    }
  | { readonly type: 'addon.rotate'; readonly app: AppId; readonly addon: AddonId }
  | {
      readonly type: 'addon.rotated';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly rotation: OpId;
      readonly stage: 'released' | 'ended';
      readonly config: SealedConfig;
    }
  | {
      readonly type: 'addon.destroy';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly force: boolean;
      readonly reason: string | null;
    }
  | {
      readonly type: 'addon.dump';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly stored: StoredDump | null;
      readonly fault: string | null;
    }
  /** Records the data that a restore replaces, or with null deletes that copy. */
  | {
      readonly type: 'addon.replace';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly copy: AddonId;
      readonly stored: StoredDump | null;
    }
  /** Discards a destroyed add-on's data: drops its dump, or gives up on a dump that keeps failing. */
  | {
      readonly type: 'addon.discard';
      readonly app: AppId;
      readonly addon: AddonId;
      /** Its heir has been filled from a backup instead. */
      readonly isReplaced?: true;
    }
  /**
   * Attaches an add-on to `app`. `vars` are sealed for that app, and `version` is the `configVersion` they came from.
   */
  | {
      readonly type: 'attachment.add';
      readonly app: AppId;
      readonly attachment: AttachmentId;
      readonly addon: AddonId;
      readonly name: string;
      readonly namespace: string | null;
      readonly confirm: string | null;
      readonly version: string;
      readonly vars: SealedConfig;
    }
  | {
      readonly type: 'attachment.remove';
      readonly app: AppId;
      readonly attachment: AttachmentId;
      /** The request comes from the add-on's side, not from a user of the app. */
      readonly isEviction?: boolean;
    }
  /** Updates an app with the current config of an attached add-on. */
  | {
      readonly type: 'attachment.sync';
      readonly app: AppId;
      readonly addon: AddonId;
      readonly version: string;
      readonly vars: SealedConfig;
    };

export type AddonState = 'provisioning' | 'provisioned' | 'deprovisioning' | 'deprovisioned';

export type Addon = {
  readonly id: AddonId;
  /** The owning app, which may be destroyed. */
  readonly app: AppId;
  readonly name: string;
  /** The requested name. Differs from `name` if another add-on claimed it first. */
  readonly wantedName: string;
  readonly service: string;
  readonly prefix: string;
  /** The current plan, e.g. `mini`, regardless of any pending change. */
  readonly plan: string;
  /** A plan change that awaits the provider's response. */
  readonly change: { readonly id: OpId; readonly plan: string } | null;
  readonly answers: ReadonlyMap<OpId, { readonly done: boolean; readonly message: string | null }>;
  /** The credential rotation in progress. */
  readonly rotation: Rotation | null;
  readonly state: AddonState;
  /** Whether the provider accepted the request. The add-on may not be ready yet. */
  readonly accepted: boolean;
  /** Whether the provider refused to create the add-on. `message` has the reason. */
  readonly refused: boolean;
  readonly providerId: string | null;
  readonly message: string | null;
  readonly drainUrl: Sealed | null;
  readonly options: Sealed;
  /** The attachment created with the add-on. */
  readonly attachment: { readonly id: AttachmentId; readonly name: string };
  readonly user: UserEmail;
  /** Keyed by the var names in the provider's manifest. Null marks a removed var. */
  readonly config: ReadonlyMap<string, Sealed | null>;
  /** A hash of `config`. */
  readonly configVersion: string;
  /** The dump taken when the add-on was destroyed, or null if none was attempted yet. */
  readonly dump: null | {
    readonly stored: StoredDump | null;
    readonly fault: string | null;
    readonly isLost?: boolean;
    readonly at: number;
  };
  /** Its data from before each restore, of any age. */
  readonly replaced?: readonly ReplacedData[];
  /** The add-on whose dump is restored into this one. */
  readonly from: AddonId | null;
  /** It takes over the name and attachments of a restored app's database: see `src/ledger/apps/trash/heirs.ts`. */
  readonly isHeir?: true;
  readonly createdAt: number;
  readonly updatedAt: number;
};

/** An add-on's attachment to an app. `by` is the release that last wrote it. */
export type Attachment = Attached & { readonly id: AttachmentId; readonly by: ReleaseId };
