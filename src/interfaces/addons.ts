import type { ConnectionsResource } from '../api/addons/connection.ts';
import type { Counts } from '../data/databases/data-counts.ts';
import type { AddonId, AppId } from '../ids.ts';
import type { Addon } from '../ledger/addons/addon-types.ts';
import type { ProviderManifest } from '../ledger/addons/provider-types.ts';
import type { Sealed } from '../ledger/values.ts';
import type { AddonService, ConnectionEnding, Load } from './addon-provider.ts';
import type { OutliersResource, PostgresResource } from '../api/addons/postgres.ts';

/** A provider, authenticated either by its password or by a token limited to one add-on. */
export type ProviderCaller = { readonly service: string; readonly addon: AddonId | null };

/** The tokens that a provider receives in exchange for an add-on's grant code or a refresh token. */
export type ProviderTokens = {
  readonly access: string;
  readonly refresh: string;
  readonly expiresInSeconds: number;
};

/** Add-ons and providers as seen by the API. There is no local state, so every peer gives the same results. */
export interface Addons {
  /** All available services, built-in ones first. */
  services(): readonly AddonService[];
  /** Descriptions of a built-in provider's settings by name, or null if there is no such provider. */
  settingsOf(service: string): Readonly<Record<string, string>> | null;
  /** The app that runs a built-in provider's server. Null if the server is external or not set up yet. */
  serverApp(service: string): AppId | null;
  /** Seals a manifest's secrets. */
  seal(secrets: {
    readonly password: string;
    readonly ssoSalt: string;
  }): Pick<ProviderManifest, 'password' | 'ssoSalt'>;
  sealSetting(service: string, name: string, value: string): Sealed;
  /** An add-on's config vars, renamed for the attachments and sealed for the app. */
  sealVars(
    addon: Addon,
    app: AppId,
    attachments: readonly { readonly name: string }[],
  ): Readonly<Record<string, Sealed | null>>;
  /** Whether the service supports credential rotation. */
  rotates(service: string): boolean;
  /** Exports an add-on's data. @throws PlatformError `invalid_params` if the add-on does not support dumps */
  dump(addon: Addon, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  /** Counts the rows or keys that a dump would have. */
  count(addon: Addon, signal: AbortSignal): Promise<Counts>;
  /** The size of its data. Null if the provider does not tell. */
  bytes(addon: Addon, signal: AbortSignal): Promise<number | null>;
  /** @throws PlatformError `invalid_params` unless the add-on is a PostgreSQL database, as do the next three */
  inspect(addon: Addon, signal: AbortSignal): Promise<PostgresResource>;
  outliers(addon: Addon, resets: boolean, signal: AbortSignal): Promise<OutliersResource>;
  connections(addon: Addon, signal: AbortSignal): Promise<ConnectionsResource>;
  endConnections(addon: Addon, ending: ConnectionEnding, signal: AbortSignal): Promise<readonly number[]>;
  /** @returns what was left out */
  restore(
    addon: Addon,
    dump: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    load: Load,
  ): Promise<readonly string[]>;
  /** A single sign-on URL for the add-on's dashboard, valid for a few minutes. Null if there is none. */
  ssoUrl(addon: Addon, email: string): string | null;
  /**
   * Identifies the provider from an `Authorization` header. Returns null if no provider matches.
   * @param address the client's address, which is rate-limited after several wrong passwords
   * @throws PlatformError `rate_limit`
   */
  authenticate(authorization: string | undefined, address: string): ProviderCaller | null;
  /** @throws PlatformError `unauthorized` if the code, token or secret is invalid */
  exchange(grant: { readonly type: string; readonly secret: string; readonly token: string }): ProviderTokens;
}
