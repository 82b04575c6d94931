import type { ImageEngine } from '../../lib/databases/image-servers.ts';

/** A MySQL, MariaDB or PostgreSQL server that an app runs from an image. */
export type ImageServerResource = {
  readonly process_type: string;
  /** `mysql` also stands for MariaDB. */
  readonly engine: ImageEngine;
  /** Inside the dyno. */
  readonly port: number;
  /** The volume with its data. */
  readonly volume: { readonly id: string; readonly name: string } | null;
  /** Null unless its dyno is up. */
  readonly dyno: string | null;
  /** A program and its arguments. In the dyno, it opens the image's own client and logs in. It takes that client's options. */
  readonly client: readonly string[];
};

export type ImageLoginResource = {
  readonly user: string;
  /** Null if it is random, or in a file that only the dyno can read. */
  readonly password: string | null;
  readonly database: string | null;
};
