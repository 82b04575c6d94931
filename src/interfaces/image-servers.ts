import type { AppId, BlobId, PeerId, ProcessType, VolumeId } from '../ids.ts';
import type { ImageEngine, ImageLogin, ImageServer } from '../lib/databases/image-servers.ts';
import type { VolumeRef } from './volumes.ts';

type Chunks = AsyncIterable<Uint8Array>;

export type ServerRef = { readonly app: AppId; readonly type: ProcessType };

/** Where any host finds a dump, or the files of a volume. */
export type StoredData =
  /** `volume` chooses a part of a backup of the cluster. */
  | { readonly tag: 'copy'; readonly id: string; readonly volume: VolumeId | null }
  | { readonly tag: 'upload'; readonly blob: BlobId; readonly peer: PeerId | null }
  /** A source of the file browser. An empty path stands for all its files. */
  | { readonly tag: 'disk'; readonly id: string; readonly path: string };

/** A server's files. `origin` is the volume that they were copied from, whose image can open them. */
export type ServerCopy = { readonly data: StoredData; readonly origin: VolumeRef | null };

export type SqlLoad = {
  /** With false, the database keeps the tables that the dump lacks. With null, such a dump is refused. */
  readonly reset: boolean | null;
  readonly trash: boolean;
  /** Loads only these tables, unless it is empty. */
  readonly tables: readonly string[];
};

export type SqlRestore = SqlLoad & {
  readonly copy: ServerCopy;
  /** The main database of the copy's server, if that is known. */
  readonly database: string | null;
  /** Loads nothing if the copy accepts the server's login, so that its files can be used. */
  readonly triesLogin: boolean;
};

/** `isLoaded` is false if the caller must restore the files instead. */
export type SqlOutcome = { readonly isLoaded: boolean; readonly warnings: readonly string[] };

/** SQL out of and into database servers that run from images. A null `database` is the server's main one, or all in a dump. */
export interface ImageServers {
  /** See `ImageServerResource`. */
  client(server: ImageServer): Promise<readonly string[]>;
  /** The stream fails unless the dump is complete. */
  dump(server: ServerRef, database: string | null, signal: AbortSignal): Chunks;
  /** The same from a copy, without the running server. */
  dumpCopy(copy: ServerCopy, database: string | null): Promise<Chunks>;
  /** @returns warnings */
  load(
    server: ServerRef,
    dump: StoredData,
    database: string | null,
    how: SqlLoad,
  ): Promise<readonly string[]>;
  /** Loads the databases of a copy, and keeps the server's accounts. */
  restore(server: ServerRef, restore: SqlRestore): Promise<SqlOutcome>;
}

/** An unpacked copy. Each call starts its server in isolation. */
export interface OpenedCopy extends AsyncDisposable {
  readonly engine: ImageEngine;
  /** `databases` are those with tables. */
  inspect(
    login: ImageLogin,
  ): Promise<{ readonly databases: readonly string[]; readonly acceptsLogin: boolean }>;
  /** Only PostgreSQL's dump is limited to `tables`. */
  dump(database: string | null, tables?: readonly string[]): Chunks;
}

/** What the servers need of backups, on this host. */
export interface SqlCopies {
  read(data: StoredData): Chunks;
  /**
   * Null if the files hold no database of MySQL or PostgreSQL.
   * @param into a server whose image may open them too
   */
  open(copy: ServerCopy, into: ServerRef | null, signal: AbortSignal): Promise<OpenedCopy | null>;
}
