import type { Readable } from 'node:stream';
import type { DiskSource, FileSource } from '../api/files/file-sources.ts';
import type {
  FileChangeResource,
  FileDeletionResource,
  FileSearchResource,
  FolderResource,
} from '../api/files/file-types.ts';
import type { FolderQuery } from '../api/files/folder-page.ts';
import type { VolumeId } from '../ids.ts';
import type { VolumeRef } from './volumes.ts';

export type FileContent = {
  /** A folder comes as `.tar.zst`, and so does a SQLite database that has a journal. */
  readonly isArchive: boolean;
  readonly bytes: number | null;
  readonly out: Readable;
};

/** `replaces` is `none`, `any`, or the SHA-256 that the present file must have. */
export type Upload = { readonly path: string; readonly bytes: number; readonly replaces: string };

/** `name` is raw. */
export type Search = { readonly name: string; readonly seconds: number };

/** Reaches single files on any peer. Paths are raw (src/api/files/raw-path.ts), except for that of a restore. */
export interface FileBrowser {
  list(source: FileSource, query: FolderQuery): Promise<FolderResource>;
  read(source: FileSource, path: string): Promise<FileContent>;
  write(source: DiskSource, upload: Upload, body: Readable): Promise<FileChangeResource>;
  search(sources: readonly FileSource[], search: Search, signal: AbortSignal): Promise<FileSearchResource>;
  renameEntry(volume: DiskSource, path: string, to: string): Promise<FileChangeResource>;
  delete(volume: DiskSource, path: string): Promise<FileDeletionResource>;
  undelete(trash: DiskSource, path: string): Promise<FileChangeResource>;
  restore(source: FileSource, path: string | null, into: VolumeRef): Promise<FileChangeResource>;
}

/** What the agent needs to write to a volume beside its dynos. */
export type VolumeAccess = {
  readonly replacedPath: (volume: VolumeId) => string;
  readonly hasLease: (volume: VolumeId, copy: string) => boolean;
  readonly whileThawed: (folder: string, work: () => Promise<void>) => Promise<void>;
};
