import type { ConnectionsResource } from '../api/addons/connection.ts';
import type { Counts } from '../data/databases/data-counts.ts';
import type { AddonId } from '../ids.ts';
import type { OutliersResource, PostgresResource } from '../api/addons/postgres.ts';

/**
 * A request to provision an add-on: the body of the Partner API v3 `POST`. Any peer may repeat it until the ledger
 * records the response. `uuid` identifies the add-on across attempts.
 */
export type ProvisionRequest = {
  readonly uuid: AddonId;
  /** `kith-postgresql-curved-12345`. */
  readonly name: string;
  /** Without the service: `mini`. */
  readonly plan: string;
  /** `amazon-web-services::us-east-1`, for providers that accept no other region. */
  readonly region: string;
  /** The URL at which the provider reads and updates the add-on. Any peer can serve it; this names a live one. */
  readonly callbackUrl: string;
  /** The options that the user gave after `addons:create SERVICE`. */
  readonly options: Readonly<Record<string, string>>;
  /** The provider exchanges it for its tokens. */
  readonly oauthGrant: { readonly code: string; readonly expiresAt: number };
  /** The URL and token with which the provider can send log lines. */
  readonly logInputUrl: string;
  readonly logDrainToken: string;
};

/** Config vars as named in the manifest. An attachment named `CACHE` exposes `REDIS_URL` as `CACHE_URL`. */
export type AddonConfig = Readonly<Record<string, string>>;

export type ProvisionReply = {
  /** After `provisioning`, the provider reports completion through `callbackUrl`. */
  readonly state: 'provisioned' | 'provisioning';
  /** The provider's id for the add-on, usually the uuid. */
  readonly id: string;
  /** Empty while provisioning. */
  readonly config: AddonConfig;
  /** Shown to the user. */
  readonly message: string | null;
  /** A log drain for all of the app's log lines, such as `syslog+tls://…`. */
  readonly logDrainUrl: string | null;
};

export type PlanChange = { readonly uuid: AddonId; readonly plan: string };
export type PlanChangeReply = {
  /** The config vars that changed, or null if none did. */
  readonly config: AddonConfig | null;
  readonly message: string | null;
};

export type Deprovision = { readonly uuid: AddonId };

export type Rotation = {
  readonly uuid: AddonId;
  /** The config that apps currently use. */
  readonly config: AddonConfig;
  /** Identifies this rotation. */
  readonly generation: string;
};

export type ConnectionEnding = {
  /** Null for all of the add-on's connections. */
  readonly pid: number | null;
  /** If false, only the running statement is cancelled. */
  readonly closes: boolean;
};

/** How to load a dump into PostgreSQL or MySQL. */
export type Load = {
  /**
   * Whether to drop the objects that the dump lacks. With null, a dump of Kith's drops them, and any other is refused
   * with `confirmation_required` if it lacks a table.
   */
  readonly resets: boolean | null;
  /** Loads only these tables of the dump, and keeps all others. */
  readonly tables?: readonly string[];
  /** Kith made and kept the dump, so it may name any extension or setting. Never set it for an upload. */
  readonly isOwnDump: boolean;
  /** Runs once the dump is accepted and writers are held, unless the database is empty. If it fails, nothing changes. */
  readonly beforeChange?: (() => Promise<void>) | undefined;
  /** Runs if the load has failed and is known to have changed nothing. Must not reject. */
  readonly afterRollback?: () => Promise<void>;
};

export const OWN_DUMP: Load = { resets: true, isOwnDump: true };

export type SsoRequest = {
  readonly uuid: AddonId;
  readonly app: string;
  readonly email: string;
  readonly timestampSeconds: number;
};

/**
 * An add-on provider: either built in, or an HTTP service behind `agent/data/addons/http-provider.ts`. Every call must be
 * safe to repeat, including from two peers and after a peer crashes. `signal` cancels a call after 25 s.
 *
 * Calls reject with a PlatformError. `invalid_params` means that the provider refused and changed nothing; the user
 * sees the message. `gone` means that the add-on does not exist. All other errors are retried.
 */
export interface AddonProvider {
  provision(request: ProvisionRequest, signal: AbortSignal): Promise<ProvisionReply>;
  changePlan(request: PlanChange, signal: AbortSignal): Promise<PlanChangeReply>;
  /** Also removes a partly provisioned add-on. Succeeds if the add-on is already gone. */
  deprovision(request: Deprovision, signal: AbortSignal): Promise<void>;
  /**
   * Creates new credentials. Those in `config` keep working until `endOthers`. The same `generation` always yields the
   * same credentials. Absent if the provider does not support rotation.
   * @returns the config to release
   */
  rotate?(request: Rotation, signal: AbortSignal): Promise<AddonConfig>;
  /** Revokes all credentials that are not in `config`. */
  endOthers?(request: Omit<Rotation, 'generation'>, signal: AbortSignal): Promise<void>;
  /** Exports the data for `restore`. Absent if unsupported. @throws PlatformError if it fails before the first byte */
  dump?(config: AddonConfig, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  /** Counts the rows or keys that `dump` exports. */
  count?(config: AddonConfig, signal: AbortSignal): Promise<Counts>;
  /** The space that its data takes on the server's disk. */
  bytes?(uuid: AddonId, signal: AbortSignal): Promise<number>;
  connections?(uuid: AddonId, signal: AbortSignal): Promise<ConnectionsResource>;
  inspect?(uuid: AddonId, signal: AbortSignal): Promise<PostgresResource>;
  /** @param resets first forgets the statistics of this add-on */
  outliers?(uuid: AddonId, resets: boolean, signal: AbortSignal): Promise<OutliersResource>;
  /** Ignores the connections of other add-ons. @returns the pids that it found */
  endConnections?(uuid: AddonId, ending: ConnectionEnding, signal: AbortSignal): Promise<readonly number[]>;
  /** Disables the logins of these add-ons until `revive`, on a server that Kith runs. */
  lockOut?(addons: readonly AddonId[], signal: AbortSignal): Promise<void>;
  /** Makes `config` work on a server that was restored from a backup. Keeps existing data. */
  revive?(
    request: { readonly uuid: AddonId; readonly plan: string; readonly config: AddonConfig },
    signal: AbortSignal,
  ): Promise<void>;
  /** Replaces the add-on's data. In PostgreSQL and MySQL, a dump that fails changes nothing. @returns what was left out */
  restore?(
    config: AddonConfig,
    dump: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    load: Load,
  ): Promise<readonly string[] | void>;
  /**
   * Exports a destroyed add-on's data for `refill`, or returns null if there is none. Revokes all access first, so that
   * no write follows the dump. If this method is absent, `deprovision` deletes the data permanently.
   */
  lastDump?(
    request: { readonly uuid: AddonId },
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array> | null>;
  /** Loads another add-on's dump into a new add-on that no app uses yet. Atomic and safe to repeat. */
  refill?(
    request: { readonly uuid: AddonId; readonly config: AddonConfig },
    dump: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void>;
  /** A single sign-on URL for the user, valid for five minutes. Absent or null if the provider has none. */
  sso?(request: SsoRequest): string | null;
}

/** An add-on service, as described by a manifest or a built-in provider. */
export type AddonService = {
  /** The name used in the API and in add-on names: `kith-postgresql`. */
  readonly id: string;
  /** The display name: `Kith PostgreSQL`. */
  readonly name: string;
  /** The default attachment name and the prefix of `configVars`: `DATABASE`. */
  readonly prefix: string;
  /** The config vars that the service sets, known before provisioning: `DATABASE_URL`. */
  readonly configVars: readonly string[];
  /** The first is the default. */
  readonly plans: readonly AddonPlan[];
  readonly isBuiltIn: boolean;
};

export type AddonPlan = {
  /** `mini` */
  readonly name: string;
  readonly humanName: string;
  readonly description: string;
  /** The monthly price. */
  readonly cents: number;
};

/** A provider that is part of the agent. `service` is the same at every peer; its settings are in the ledger. */
export type BuiltInProvider = AddonProvider & {
  readonly service: AddonService;
  /** Descriptions, by name, of the settings for `kith providers:set ID NAME`. */
  readonly settingHints: Readonly<Record<string, string>>;
};

/** Returns a built-in provider's decrypted settings. They can change, so they are read on every call. */
export type ProviderSettings = (provider: string) => Readonly<Record<string, string>>;
