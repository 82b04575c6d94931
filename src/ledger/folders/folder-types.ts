import type { OpId, PeerId } from '../../ids.ts';

export const FOLDER_NAME_PATTERN = /^[a-z0-9][a-z0-9-]{0,62}$/;

/** How many mounts inside one folder are remembered. They must fit into an op. */
export const MOUNTS_MAX = 200;

/** A mount inside a folder. See src/data/backups/folder-mounts.ts. */
export type InnerMount = {
  /** Relative to the folder. */
  readonly path: string;
  /** When its top folder was created, which tells it from another disk. Zero if the file system does not keep that. */
  readonly bornAt: number;
};

/** Where one host has a folder. */
export type FolderPlace = {
  /** As the admin wrote it. */
  readonly path: string;
  /** Without symbolic links. */
  readonly realPath: string;
  /** Of the file system that holds the folder. Without that mount, the folder counts as absent. */
  readonly mountPoint: string;
  readonly fileSystem: string;
  /** It was added empty although backups have its files. No dyno or backup uses it until they are restored. */
  readonly isUnfilled?: true;
  /** Backups and restores go on without these. They count for all hosts of the folder. */
  readonly forgottenMounts?: readonly InnerMount[];
};

/** A null place removes the folder from the host. */
type Fields = { readonly name: string; readonly host: PeerId; readonly place: FolderPlace | null };

/** Whether backups of the cluster include the folder. */
type Choice = { readonly name: string; readonly isOn: boolean };

export type PlaceBody = { readonly kind: 'folder.set' } & Fields;
export type FolderBody = PlaceBody | ({ readonly kind: 'folder.backups' } & Choice);
export type FolderCommand =
  | ({ readonly type: 'folder.set' } & Fields)
  | ({ readonly type: 'folder.backups' } & Choice);

/** By name, then by host. Both are sorted, and each folder has a host. */
export type Folders = ReadonlyMap<string, ReadonlyMap<PeerId, FolderPlace>>;

/** The folders whose backups are on, sorted by name, each with the op that turned them on. */
export type BackedUpFolders = ReadonlyMap<string, OpId>;
