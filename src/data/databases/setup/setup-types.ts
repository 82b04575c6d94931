/** In the order in which they are taken. `claim` sets the app's config vars, and `setting` the provider's `server`. */
export const SETUP_STEPS = [
  'create',
  'claim',
  'volume',
  'mount',
  'stack',
  'deploy',
  'port',
  'follower',
  'scale',
  'up',
  'setting',
] as const;
export type SetupStep = (typeof SETUP_STEPS)[number];

/** What an admin asks for. An absent field leaves an existing server as it is. */
export type ServerWish = {
  readonly app: string;
  /** The name or id of the primary's peer. */
  readonly peer?: string | undefined;
  readonly size?: string | undefined;
  readonly stack?: string | undefined;
  /** A new server gets a follower unless this is false. */
  readonly follower?: boolean | undefined;
  /** Further config vars of a new server. */
  readonly config?: Readonly<Record<string, string>>;
  /** Deploys even if the scripts are current. */
  readonly rebuild?: boolean | undefined;
};

export type Refusal = { readonly message: string; readonly hint: string };

/** The app that has the wished name. */
export type ServerAppState = {
  /** The owner, unless that is an admin. */
  readonly plainOwner: string | null;
  /** Completes "The app …" if another user controls it. */
  readonly whyForeign: string | null;
  /** It has neither config vars nor code. */
  readonly isEmpty: boolean;
  /** The provider in its config vars. */
  readonly provider: string | null;
  readonly password: string | null;
  readonly volume: {
    readonly peer: { readonly id: string; readonly name: string };
    readonly isLost: boolean;
    readonly mount: { readonly type: string; readonly path: string } | null;
  } | null;
  /** `undecided` only until the first start. */
  readonly follower: 'on' | 'off' | 'undecided';
  /** Null if the first build will choose it. */
  readonly stack: string | null;
  readonly hasCurrentScripts: boolean;
  readonly port: number | null;
  readonly formation: { readonly quantity: number; readonly size: string } | null;
  /** `up` if the primary runs the newest release and accepts clients. Otherwise a few words for the user. */
  readonly primary: string;
};

export type ServerState = {
  /** Where the provider's setting leads. `app` is null for a server that Kith does not run. */
  readonly inUse: { readonly app: string | null } | null;
  readonly app: ServerAppState | null;
};

/** The result of a request for some steps. Also the API's response. */
export type SetupProgress = {
  readonly taken: readonly SetupStep[];
  /** What the primary is doing, if the request ended at `up` and must be repeated. */
  readonly waiting: string | null;
  readonly peer: string | null;
  readonly port: number | null;
};
