import type { SqlLoad } from '../../../../src/interfaces/image-servers.ts';
import type { ImageDyno, Survey } from './image-dyno.ts';

type Chunks = AsyncIterable<Uint8Array>;

/** The load of one database. */
export type DatabaseLoad = Omit<SqlLoad, 'trash'> & {
  readonly dyno: ImageDyno;
  readonly survey: Survey;
  readonly database: string;
  /** Each call reads the whole dump anew. */
  readonly read: () => Chunks;
  /** Kith has made the dump from a copy, for this load. */
  readonly isSelection: boolean;
  /** Puts the present data into the trash, unless the user has declined that. */
  readonly save: () => Promise<void>;
  /** Saves the present data even if the user has declined the trash. */
  readonly saveForRollback: () => Promise<{ readonly read: () => Chunks }>;
  /** Says that a failed load has changed the database, so that the saved data stays. */
  readonly onDamage: () => void;
};
