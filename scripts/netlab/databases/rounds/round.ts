import type { Engine } from '../../../../src/ledger/volumes/roles-types.ts';
import type { DatabaseLab } from '../database-lab.ts';
import type { Cast } from '../server.ts';

/** Long enough for a failover, were one allowed. */
export const FAILOVER_MS = 12_000;

/** One fault of a database server. The lab undoes the fault afterwards, and checks the rows. */
export type DatabaseRound = {
  readonly about: string;
  /** Three by default. */
  readonly hosts?: 2 | 4;
  readonly only?: Engine;
  /** Even Redis must lose nothing. */
  readonly isLossless?: true;
  /** The next round needs a new lab. */
  readonly isFinal?: true;
  /** Throws if it finds a problem. @returns a remark to print, if any */
  readonly run: (db: DatabaseLab, cast: Cast) => Promise<string | void>;
};

export type DatabaseRounds = Readonly<Record<string, DatabaseRound>>;
