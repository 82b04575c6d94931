import type { AppId, OpId, ReleaseId } from '../../ids.ts';
import type { DataId } from '../restore-points/point-types.ts';
import type { Sealed, UserEmail } from '../values.ts';

/** Where an image slug was pulled from. */
export type ImageOrigin = {
  /** The name in its shortest form, with a tag or digest: `nginx:latest`. */
  readonly image: string;
  /** The index or manifest that the name pointed to. */
  readonly digest: string;
  /** The command chosen for each process type. Null stands for the image's own, which an update may change. */
  readonly commands: Readonly<Record<string, string | null>>;
  /** The image's `VOLUME` paths, except temporary ones. */
  readonly volumes?: readonly string[];
  /** The program's version, if the image states it. Show it with `imageVersion`. */
  readonly version?: string;
  /** The day on which the image was built: `2026-03-01`. */
  readonly built?: string;
};

export type ImageUpdates = {
  /** Automatic updates apply only while the app runs an image of this name. */
  readonly image: string;
  readonly isAutomatic: boolean;
  readonly backsUp: boolean;
  /** Automatic updates save a restore point where they can, even without `backsUp`. */
  readonly savesPoint?: true;
  /** Automatic updates use this user's rights and registry settings. */
  readonly user: UserEmail;
};

export type ImageUpdatesSet = ImageUpdates & { readonly op: OpId };

/** An app's latest automatic update. `src/peer/updates/step-update.ts` explains the states. */
export type ImageTrial = {
  /** The request id of the update's release. */
  readonly request: string;
  /** The release to go back to. */
  readonly from: ReleaseId;
  /** The restore point that preceded the update. */
  readonly point?: string;
  /** From `restoring` on: the data that comes back from the point. */
  readonly restores?: readonly DataId[];
  /** The image came up, and then answered with errors. Only agents before format 24 restore data then. */
  readonly hasServed?: true;
  /** The backup runs that stand in for a point. While `restoring`, those that are left to restore. */
  readonly backups: readonly OpId[];
  readonly state: 'watching' | 'kept' | 'restoring' | 'undone';
  /** Sentences for the user: why the update failed, and what became of the data. */
  readonly notes: readonly string[];
};

export type RegistryAccess = {
  readonly login: { readonly username: string; readonly password: Sealed } | null;
  readonly ca: string | null;
  readonly isPlainHttp: boolean;
};

/** A null owner shares the registry with all users. */
export type RegistryName = { readonly host: string; readonly owner: UserEmail | null };
export type KnownRegistry = RegistryName & RegistryAccess;

type SetRegistry = RegistryName & { readonly access: RegistryAccess | null };
type SetUpdates = { readonly app: AppId; readonly updates: ImageUpdates | null };
type SetTrial = { readonly app: AppId; readonly trial: ImageTrial };

export type ImageBody =
  | ({ readonly kind: 'image.trial' } & SetTrial)
  | ({ readonly kind: 'image.registry' } & SetRegistry)
  | ({ readonly kind: 'image.updates' } & SetUpdates);

export type ImageCommand =
  /** Writes nothing if the trial has moved on. `undone` also rolls back, unless the app has a newer release. */
  | ({ readonly type: 'image.trial' } & SetTrial)
  | ({ readonly type: 'image.registry' } & SetRegistry)
  | ({ readonly type: 'image.updates' } & SetUpdates);
