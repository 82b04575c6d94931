import type { Chunks } from './parts.ts';

/** A place for backups outside the cluster. It cannot list files, so retention never sees other people's. */
export interface BackupStorage {
  /** Whether the place keeps deleted files. Known after a check. */
  readonly isVersioned?: boolean;
  /** Sets the place up for a schedule, and checks that it accepts files. */
  prepare(): Promise<void>;
  /** Rejects if the place is unavailable. */
  check(): Promise<void>;
  /** The file appears only once it is complete. */
  write(name: string, chunks: Chunks): Promise<void>;
  read(name: string): Chunks;
  /** Succeeds if the file is already gone. */
  remove(name: string): Promise<void>;
}

export const MARKER_NAME = '.kith-backups';
export const MARKER_TEXT = 'Kith stores backups here. Keep this file.\n';
