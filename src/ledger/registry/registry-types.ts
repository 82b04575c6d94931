import type { AppId, BlobId, ProcessType } from '../../ids.ts';
import type { Register } from '../register.ts';
import type { SlugImage } from '../releases/release-types.ts';
import type { HealthCheck } from '../health-checks/check-types.ts';

export type PushedBlob = { readonly id: BlobId; readonly bytes: number };

/** An image exactly as it was pushed, so that it keeps its digests. */
export type PushedImage = {
  /** A manifest, or an index of manifests. */
  readonly manifest: PushedBlob;
  /** Everything that `manifest` refers to, directly or not. */
  readonly blobs: readonly PushedBlob[];
};

export type RegistryTag = PushedImage & {
  readonly type: ProcessType;
  readonly tag: string;
  readonly pushedAt: number;
};

/** Points a tag of the repository `APP/TYPE` at an image. Null removes the tag. */
export type RegistryBody = {
  readonly kind: 'registry.tag';
  readonly app: AppId;
  readonly type: ProcessType;
  readonly tag: string;
  readonly image: PushedImage | null;
};

/** The new image and command of a process type. Null removes the type. */
export type ImageChange = {
  readonly type: ProcessType;
  readonly to: { readonly image: SlugImage; readonly command: string; readonly check?: HealthCheck } | null;
};

export type RegistryCommand =
  | {
      readonly type: 'registry.tag';
      readonly app: AppId;
      readonly process: ProcessType;
      readonly tag: string;
      readonly image: PushedImage | null;
    }
  | {
      readonly type: 'registry.release';
      readonly app: AppId;
      readonly changes: readonly ImageChange[];
    };

export const DEFAULT_TAG = 'latest';
/** From the OCI distribution specification. */
export const TAG_PATTERN = /^\w[\w.-]{0,127}$/;
/** The process types that are also valid in Docker's repository names. */
export const REPOSITORY_TYPE_PATTERN = /^(?=.{1,128}$)[a-z0-9]+(?:(?:__?|-+)[a-z0-9]+)*$/;
export const IMAGE_BLOBS_MAX = 1_000;

export type TagState = Register<RegistryTag | null>;
