import type { AddonId, AppId, AppName, OpId } from '../../../ids.ts';
import type { Sealed, UserEmail } from '../../values.ts';

export const LOSSES_MAX = 30;
export const LOSS_LENGTH_MAX = 600;

/** Identifies apps that were destroyed together. `id` is that of one of them. */
export type EntryRef = { readonly id: AppId; readonly name: string };

/** See `endMark`. */
export type AppEnd = { readonly app: AppId; readonly mark: string };

export type TrashBody =
  /** `project` is set if the app was stopped and destroyed as a service of a project. */
  | {
      readonly kind: 'app.destroy';
      readonly app: AppId;
      readonly project?: EntryRef;
      /** As in `volume.destroy`, for all of its volumes. */
      readonly copies?: readonly string[];
    }
  | {
      readonly kind: 'app.restore';
      readonly app: AppId;
      readonly name: AppName;
      readonly entry: EntryRef;
      /** Sentences about what did not return. */
      readonly losses: readonly string[];
    }
  | ({ readonly kind: 'app.end' } & AppEnd)
  | { readonly kind: 'app.purge'; readonly app: AppId };

export type TrashCommand =
  | { readonly type: 'app.destroy'; readonly app: AppId }
  | { readonly type: 'project.destroy'; readonly name: string; readonly apps: readonly AppId[] }
  | {
      readonly type: 'app.restore';
      readonly entry: EntryRef;
      readonly apps: readonly ReturningApp[];
      /** The new name of a project. */
      readonly project?: string;
      /** The options of each database, sealed for its heir and keyed by the heir's id. */
      readonly options: Readonly<Record<AddonId, Sealed>>;
    }
  | { readonly type: 'app.end'; readonly ends: readonly AppEnd[] }
  | { readonly type: 'app.purge'; readonly apps: readonly AppId[] };

export type ReturningApp = {
  readonly app: AppId;
  readonly name: string;
  /** The marker of a service whose project gets a new name. */
  readonly marker?: Sealed;
};

/** The latest thing that happened to an app that was destroyed at least once. `at` is in wall ms. */
export type Fate = { readonly at: number } & (
  | { readonly tag: 'destroyed'; readonly user: UserEmail | null; readonly project: EntryRef | null }
  | {
      readonly tag: 'restored';
      readonly entry: EntryRef;
      readonly losses: readonly string[];
      /** The ops that prepared the restore. They include the holds of its volumes. */
      readonly after: readonly OpId[];
    }
  | { readonly tag: 'purged' }
);
