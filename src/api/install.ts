import type { EntryNeeds } from './entry-needs.ts';
import type { ProjectAction } from './projects/project.ts';
import type { VersionChange } from './updates/update.ts';

/** Something that a service wants from its host, and that only an admin can grant. */
export type InstallWish = { readonly service: string; readonly text: string; readonly equals_root: boolean };

/** What an install needs a yes or no for. */
export type InstallQuestion =
  | {
      readonly type: 'consent';
      readonly wishes: readonly InstallWish[];
      /** What else a yes means. */
      readonly cautions: readonly string[];
      /** A no ends the install. Otherwise the services start without their wishes. */
      readonly required: boolean;
    }
  /** A yes erases secrets, and a no ends the install. */
  | { readonly type: 'secrets'; readonly losses: readonly string[] }
  | { readonly type: 'deploy_key'; readonly key: string };

export type InstallAction = ProjectAction | 'update' | 'go_back' | 'copy';

export type InstallResult = {
  readonly apps: readonly { readonly name: string; readonly url: string | null; readonly up: number }[];
  /** The steps that a preview has found. */
  readonly changes?: readonly {
    readonly service: string;
    readonly app: string;
    readonly changes: readonly string[];
  }[];
  /** Of an update, or of going back. */
  readonly outcome?: 'updated' | 'unchanged' | 'restored';
  /** Holds the version and data that were replaced. */
  readonly restore_point?: string | null;
  /** Present if an update runs, but answers with errors. */
  readonly errors?: string;
  readonly versions?: readonly VersionChange[];
  /** What to do next. */
  readonly notes: readonly string[];
};

export type InstallState =
  | { readonly status: 'running' }
  | { readonly status: 'asking'; readonly question: InstallQuestion }
  | ({ readonly status: 'succeeded' } & InstallResult)
  | { readonly status: 'failed'; readonly message: string; readonly hint?: string | undefined };

/** A run that creates apps and waits until they are up. Only the peer that runs it knows it, until its agent restarts. */
export type InstallResource = InstallState & {
  readonly id: string;
  readonly name: string;
  /** What it does to an existing project or app. */
  readonly action?: InstallAction;
  /** The revision of that project that it has begun to apply. */
  readonly revision?: string;
  readonly created_at: string;
  readonly warnings: readonly string[];
  /** The end of the output. Empty in a list. */
  readonly output: string;
};

export type CatalogueEntryResource = EntryNeeds & {
  readonly name: string;
  readonly summary: string;
  /** The program's home page. */
  readonly source: string;
  /** The page of the program's manual that gives `memory_mib`. Null for an estimate. */
  readonly memory_source: string | null;
  /** What else the program needs of its host. */
  readonly requires: readonly string[];
  /** By question, the MiB of memory that the answer `false` saves. */
  readonly switches: Readonly<Record<string, number>>;
  /** Changes with the entry's services. */
  readonly version: string;
  /** The volumes that get no backups. */
  readonly caches: readonly string[];
  /** By service. */
  readonly images: Readonly<Record<string, string>>;
  readonly asks: readonly {
    readonly name: string;
    readonly kind: string;
    readonly question: string;
    readonly default: string | null;
    readonly example: string;
  }[];
};
