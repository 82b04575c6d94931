import type { Counts } from '../../../../src/data/databases/data-counts.ts';
import type { KithFields } from '../../../../src/deploys/setups/kith-fields.ts';
import type { Secrets } from '../../../../src/deploys/setups/setup-types.ts';
import type { DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import type { ImportedRelease } from '../../../../src/ledger/imports/import-types.ts';

/**
 * A platform that `kith import` reads apps from. A source only describes and streams: `plan.ts` decides what to do,
 * and `choose-source.ts` lists the sources. Only `freeze` and `thaw` may change anything at the source.
 */
export type Source = Partial<AsyncDisposable> & {
  /** For messages: `Heroku`, `dokku@10.0.0.7`. */
  readonly label: string;
  /** The names of all apps, or those of one team. */
  listApps(team: string | null): Promise<readonly string[]>;
  readApp(name: string): Promise<SourceApp>;
  /** Stops requests and all processes, and waits until none can write. Safe to repeat. */
  freeze(app: SourceApp): Promise<void>;
  /** Whether the app is still as `freeze` left it. */
  isFrozen?(app: SourceApp): Promise<boolean>;
  /** Undoes `freeze` after a failed cutover. `app` has the formation and maintenance mode from before. */
  thaw(app: SourceApp): Promise<void>;
};

/** Starts a download. The iteration must throw if the bytes are incomplete. */
export type OpenBytes = () => Promise<AsyncIterable<Uint8Array>>;

export type SourceApp = {
  /** Identifies the app across runs and among all platforms: a UUID, or `dokku:HOST:NAME`. */
  readonly id: string;
  readonly name: string;
  readonly stack: string | null;
  /** `stack` is one of Kith's, not Heroku's stack of the same name. */
  readonly hasKithStack?: boolean;
  readonly isInMaintenance: boolean;
  /** Includes the vars that add-ons set. */
  readonly config: Readonly<Record<string, string>>;
  readonly buildpacks: readonly string[];
  readonly formation: readonly SourceProcess[];
  /** Custom domains only. */
  readonly domains: readonly string[];
  readonly hasAutomaticCertificates: boolean;
  readonly drains: readonly string[];
  readonly collaborators: readonly {
    readonly user: string;
    readonly permissions: readonly string[] | null;
  }[];
  readonly pipeline: { readonly name: string; readonly stage: string } | null;
  /** Enabled features. */
  readonly features: readonly string[];
  readonly addons: readonly SourceAddon[];
  readonly volumes: readonly SourceVolume[];
  /** Further mounts: of any volume in this app, and of this app's volumes in others. */
  readonly shares?: readonly SourceShare[];
  readonly jobs: readonly SourceJob[];
  readonly hasPausedJobs?: boolean;
  /** The forms in which the running code is available, best first. The next is tried if one fails. */
  readonly code: readonly SourceCode[];
  /** Oldest first. */
  readonly releases: readonly ImportedRelease[];
  /** What only another cluster has, apart from the fields above. */
  readonly setup?: {
    readonly kith: KithFields;
    readonly singletons: readonly string[];
    readonly secrets: Secrets;
  };
  /** Other settings, as API requests that are safe to repeat. They are sent before the first release. */
  readonly settings: readonly SourceSetting[];
  /** The app stays closed here because of these. */
  readonly limits?: readonly SourceLimit[];
  /** One sentence for each thing that cannot be imported. */
  readonly unmatched: readonly string[];
};

/** Something that keeps visitors out, and cannot be copied. `what` starts a sentence. */
export type SourceLimit = { readonly rule: 'login' | 'allow'; readonly what: string };

export type SourceProcess = {
  readonly type: string;
  readonly quantity: number;
  readonly size: string | null;
};

export type SourceSetting = {
  /** For the plan: `health check of web`. */
  readonly title: string;
  readonly method: 'put' | 'patch' | 'post';
  /** `:app` stands for the new app. */
  readonly path: string;
  readonly body: unknown;
  /** If the cluster rejects it, warn and continue. */
  readonly isOptional?: boolean;
};

export type SourceCode = {
  /** Changes when the code does: a commit, slug id or digest. */
  readonly version: string;
} & (
  | /** A `.tar.gz` to build. */ {
      readonly kind: 'source';
      readonly open: OpenBytes;
      /** It has the app's files at the top, wherever they are in the repository. */
      readonly isAppOnly?: boolean;
    }
  | /** A `.tar.gz` of `./app`. */ {
      readonly kind: 'slug';
      readonly open: OpenBytes;
      readonly processTypes: Readonly<Record<string, string>>;
      readonly commit: string | null;
    }
  | /** An image that the cluster can pull. */ { readonly kind: 'image'; readonly reference: string }
  | /** Any other form, such as a saved image. `deploy` releases it to the named app. */ {
      readonly kind: 'other';
      readonly title: string;
      deploy(app: string): Promise<void>;
    }
);

export type SourceAddon = {
  /** The same for every app that shares the add-on, and unique among all platforms. */
  readonly id: string;
  readonly name: string;
  /** `SERVICE:PLAN` or `SERVICE`. */
  readonly plan: string;
  /** The name of the app that owns it. */
  readonly owner: string;
  /** The names of the other apps that use it. */
  readonly sharedWith: readonly string[];
  /** Its names on this app: `DATABASE` sets `DATABASE_URL`. */
  readonly attachments: readonly string[];
  /** Null if its data cannot be copied. Its config vars are then kept, and no add-on takes its place. */
  readonly data: SourceData | null;
};

export type { Counts };

export type SourceData = {
  readonly kind: DatabaseEngine;
  /** A custom archive or a script (`postgres-script.ts`), MySQL's SQL, or the format of `src/data/databases/redis-dump.ts`. */
  readonly open: OpenBytes;
  /** Called after the dump has been read. */
  count(): Promise<Counts>;
  /** Throws if a dump could not work. Called before anything changes. May return warnings for the plan. */
  check?(): Promise<readonly string[] | void>;
};

export type SourceVolume = {
  readonly name: string;
  readonly mount: { readonly type: string; readonly path: string } | null;
  /** See `VolumeResource.links`. */
  readonly links?: readonly string[] | undefined;
  /** Reading it interrupts the source, so only a cutover copies it. */
  readonly stopsApp?: boolean;
  /** A `.tar.zst` of its files. */
  readonly open: OpenBytes;
};

/** Apps are given by their ids and names at the source. */
export type SourceShare = {
  readonly app: { readonly id: string; readonly name: string };
  readonly volume: { readonly name: string; readonly app: { readonly id: string; readonly name: string } };
  readonly type: string;
  readonly path: string;
  readonly read_only: boolean;
};

/** The body of `POST /kith/apps/:app/jobs`. */
export type SourceJob = { readonly command: string; readonly [field: string]: unknown };
