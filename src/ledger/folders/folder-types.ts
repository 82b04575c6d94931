import type { PeerId } from '../../ids.ts';

export const FOLDER_NAME_PATTERN = /^[a-z0-9][a-z0-9-]{0,62}$/;

/** Where one host has a folder. */
export type FolderPlace = {
  /** As the admin wrote it. */
  readonly path: string;
  /** Without symbolic links. */
  readonly realPath: string;
  /** Of the file system that holds the folder. Without that mount, the folder counts as absent. */
  readonly mountPoint: string;
  readonly fileSystem: string;
};

/** A null place removes the folder from the host. */
type Fields = { readonly name: string; readonly host: PeerId; readonly place: FolderPlace | null };

export type FolderBody = { readonly kind: 'folder.set' } & Fields;
export type FolderCommand = { readonly type: 'folder.set' } & Fields;

/** By name, then by host. Both are sorted, and each folder has a host. */
export type Folders = ReadonlyMap<string, ReadonlyMap<PeerId, FolderPlace>>;
