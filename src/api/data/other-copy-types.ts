/* The copies that `GET /kith/copies` leaves out, because scripts take its newest item for a backup. */
import type { Engine } from '../../ledger/volumes/roles-types.ts';
import type { AppRef } from '../app.ts';

export type OtherCopyResource = {
  readonly id: string;
  /** `disk` is a folder that a host has set aside. `stuck` is a destroyed add-on whose dump has failed. */
  readonly kind: 'point' | 'dump' | 'app' | 'disk' | 'stuck';
  /** A project's copy has several. */
  readonly apps: readonly (AppRef & { readonly destroyed: boolean })[];
  /** Of the volume or add-on. */
  readonly name: string | null;
  readonly subject: string;
  /** Why the copy exists, and which files it has. */
  readonly summary: string;
  readonly host: string | null;
  readonly bytes: number | null;
  readonly created_at: string | null;
  /** The ids of the copies that have the data of a restore point or a destroyed app. */
  readonly parts: readonly string[];
  /** Its id under `/kith/file-sources`, if its files can go back into a volume. */
  readonly source: string | null;
  /** Set if it has only single files. A list names the first few. */
  readonly paths: readonly string[] | null;
  /** Set for the data that this dyno had outside its volumes. A restore creates volumes for it, and mounts them. */
  readonly dyno?: string;
  /** Set for a dump that is in the trash because a restore has replaced its data. */
  readonly replaced?: boolean;
  /** For a dump, the ending of its file, without the dot. */
  readonly dump_ending?: string;
  /** Its files are still in that dyno. A restore or a download first copies them out. */
  readonly uncopied?: true;
  /** The volume that the app now uses in the place of that data. */
  readonly volume_in_place?: string;
  /** Set for the files of a database server, which can be loaded into a new add-on. */
  readonly engine: Engine | null;
};

export type OtherCopiesResource = {
  /** Destroyed apps first, and then the newest. */
  readonly copies: readonly OtherCopyResource[];
  /** The names of hosts whose folders are missing from the list. */
  readonly silent_peers: readonly string[];
};
