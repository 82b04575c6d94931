import { randomUUID, timingSafeEqual } from 'node:crypto';
import type { ConnectionsResource } from '../../../src/api/addons/connection.ts';
import type { Counts } from '../../../src/data/databases/data-counts.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AddonId, AppId } from '../../../src/ids.ts';
import { serverAt } from '../../../src/lib/databases/servers.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import { findAddonById, varsOf } from '../../../src/ledger/addons/attachments.ts';
import { PROVIDER_PASSWORD_KEY, PROVIDER_SALT_KEY } from '../../../src/ledger/addons/provider-types.ts';
import type { Provider } from '../../../src/ledger/addons/provider-types.ts';
import { isDistrusted } from '../../../src/ledger/thefts/exposed.ts';
import { isRehearsal, mustBeReal } from '../../../src/ledger/settings/standing.ts';
import type { Sealed } from '../../../src/ledger/values.ts';
import { serviceOfManifest } from '../../../src/api/addons/addon-service.ts';
import type {
  AddonConfig,
  AddonProvider,
  AddonService,
  BuiltInProvider,
  ProviderSettings,
  ConnectionEnding,
  Load,
} from '../../../src/interfaces/addon-provider.ts';
import type { Addons, ProviderCaller, ProviderTokens as Tokens } from '../../../src/interfaces/addons.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { View } from '../../../src/ledger/view.ts';
import { FailedLogins } from './failed-logins.ts';
import { HttpProvider } from './http-provider.ts';
import { DRAIN_PROVIDER } from './log-drain.ts';
import { ACCESS_SECONDS, ProviderTokens } from './provider-tokens.ts';
import type { OutliersResource, PostgresResource } from '../../../src/api/addons/postgres.ts';
import { mysqlVars } from '../../../src/lib/databases/mysql-vars.ts';

/** Gives access to all add-on providers, whether registered in the ledger or built into the agent. */
export class AgentAddons implements Addons {
  readonly tokens: ProviderTokens;
  readonly #localPeer: LocalPeer;
  readonly #builtIns: ReadonlyMap<string, BuiltInProvider>;
  readonly #jobs = new Set<{ readonly addon: AddonId }>();
  readonly #failedLogins = new FailedLogins();

  constructor(localPeer: LocalPeer, databases: (settings: ProviderSettings) => readonly BuiltInProvider[]) {
    this.#localPeer = localPeer;
    this.tokens = new ProviderTokens(localPeer);
    const all = [...databases((service) => this.#settings(service)), DRAIN_PROVIDER];
    this.#builtIns = new Map(all.map((each) => [each.service.id, each]));
  }

  services(): readonly AddonService[] {
    const builtIn = [...this.#builtIns.values()].map(({ service }) => service);
    const registered = [...this.#localPeer.view().providers.values()].flatMap(({ id, manifest }) =>
      manifest === null || this.#builtIns.has(id) ? [] : [serviceOfManifest(id, manifest)],
    );
    return [...builtIn, ...registered.sort((a, b) => (a.id < b.id ? -1 : 1))];
  }

  settingsOf(service: string): Readonly<Record<string, string>> | null {
    return this.#builtIns.get(service)?.settingHints ?? null;
  }

  serverApp(service: string, view: View = this.#localPeer.view()): AppId | null {
    return serverAt(view, this.serverUrl(service, view));
  }

  serverUrl(service: string, view: View = this.#localPeer.view()): URL | null {
    return URL.parse(this.#settings(service, view)['server'] ?? '');
  }

  /** @throws PlatformError `unavailable` if the service's provider is no longer registered */
  providerOf(service: string): AddonProvider {
    const view = this.#localPeer.view();
    if (isRehearsal(view) && this.#isOutside(service)) mustBeReal(view, `use the provider "${service}"`);
    return this.#provider(service);
  }

  #isOutside(service: string): boolean {
    return (
      !this.#builtIns.has(service) ||
      ('server' in this.#settings(service) && this.serverApp(service) === null)
    );
  }

  #provider(service: string): AddonProvider {
    const builtIn = this.#builtIns.get(service);
    if (builtIn !== undefined) return builtIn;
    const { manifest } = this.#localPeer.view().providers.get(service) ?? { manifest: null };
    if (manifest === null) {
      throw new PlatformError('unavailable', `Provider "${service}" is not registered`, {
        hint: 'Register it again with `kith providers:add MANIFEST`',
      });
    }
    return new HttpProvider(service, manifest, this.#localPeer);
  }

  seal(secrets: { password: string; ssoSalt: string }): { password: Sealed; ssoSalt: Sealed } {
    const localPeer = this.#localPeer;
    return {
      password: localPeer.seal('cluster', PROVIDER_PASSWORD_KEY, secrets.password),
      ssoSalt: localPeer.seal('cluster', PROVIDER_SALT_KEY, secrets.ssoSalt),
    };
  }

  sealSetting(service: string, name: string, value: string): Sealed {
    return this.#localPeer.seal('cluster', settingKey(service, name), value);
  }

  sealVars(
    addon: Addon,
    app: AppId,
    attachments: readonly { readonly name: string }[],
  ): Readonly<Record<string, Sealed | null>> {
    const localPeer = this.#localPeer;
    const sealed = new Map<string, Sealed | null>();
    for (const { name, key, value, isPart } of varsOf(addon, attachments)) {
      const whole = value === null ? null : localPeer.open(addon.id, key, value);
      const text = whole !== null && isPart === true ? mysqlVars(new URL(whole))[name] : whole;
      sealed.set(name, text == null ? null : localPeer.seal(app, name, text));
    }
    return Object.fromEntries(sealed);
  }

  rotates(service: string): boolean {
    return this.#provider(service).rotate !== undefined;
  }

  async dump(addon: Addon, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const dumped = await this.providerOf(addon.service).dump?.(this.configOf(addon), signal);
    return this.#asJob(addon, dumped ?? refuseDump(addon));
  }

  /** The add-ons that this host is dumping or restoring. */
  busy(): readonly AddonId[] {
    return [...this.#jobs].map(({ addon }) => addon);
  }

  #beginJob({ id }: Addon): Disposable {
    const job = { addon: id };
    this.#jobs.add(job);
    return { [Symbol.dispose]: () => void this.#jobs.delete(job) };
  }

  async *#asJob(addon: Addon, chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    using _ = this.#beginJob(addon);
    yield* chunks;
  }

  async count(addon: Addon, signal: AbortSignal): Promise<Counts> {
    return (await this.providerOf(addon.service).count?.(this.configOf(addon), signal)) ?? refuseDump(addon);
  }

  async bytes(addon: Addon, signal: AbortSignal): Promise<number | null> {
    return (await this.providerOf(addon.service).bytes?.(addon.id, signal)) ?? null;
  }

  async inspect(addon: Addon, signal: AbortSignal): Promise<PostgresResource> {
    return (await this.providerOf(addon.service).inspect?.(addon.id, signal)) ?? refuseStatistics(addon);
  }

  async outliers(addon: Addon, resets: boolean, signal: AbortSignal): Promise<OutliersResource> {
    return (
      (await this.providerOf(addon.service).outliers?.(addon.id, resets, signal)) ?? refuseStatistics(addon)
    );
  }

  async connections(addon: Addon, signal: AbortSignal): Promise<ConnectionsResource> {
    return (await this.providerOf(addon.service).connections?.(addon.id, signal)) ?? refuseConnections(addon);
  }

  async endConnections(
    addon: Addon,
    ending: ConnectionEnding,
    signal: AbortSignal,
  ): Promise<readonly number[]> {
    const pids = await this.providerOf(addon.service).endConnections?.(addon.id, ending, signal);
    return pids ?? refuseConnections(addon);
  }

  async restore(
    addon: Addon,
    dump: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    load: Load,
  ): Promise<readonly string[]> {
    const provider = this.providerOf(addon.service);
    if (provider.restore === undefined) return refuseDump(addon);
    using _ = this.#beginJob(addon);
    return (await provider.restore(this.configOf(addon), dump, signal, load)) ?? [];
  }

  /** Makes the add-on's credentials work on a server that was restored from a backup. */
  async revive(addon: Addon, signal: AbortSignal): Promise<void> {
    const request = { uuid: addon.id, plan: addon.plan, config: this.configOf(addon) };
    const provider = this.providerOf(addon.service);
    await provider.revive?.(request, signal);
    // The backup may have a login that was revoked since.
    if (addon.rotation === null) await provider.endOthers?.(request, signal);
  }

  async lockOut(service: string, addons: readonly AddonId[], signal: AbortSignal): Promise<void> {
    await this.providerOf(service).lockOut?.(addons, signal);
  }

  /** A copy of a database add-on with a password that no app has. Reviving it lets only the caller in. */
  withOtherPassword(addon: Addon): Addon {
    const config = Object.entries(this.configOf(addon)).map(([key, value]) => {
      const url = Object.assign(new URL(value), { password: randomUUID() });
      return [key, this.#localPeer.seal(addon.id, key, url.href)] as const;
    });
    return { ...addon, config: new Map(config) };
  }

  /** The add-on's decrypted config, keyed by the names in the provider's manifest. */
  configOf({ id, config }: Addon): AddonConfig {
    const localPeer = this.#localPeer;
    return Object.fromEntries(
      [...config].flatMap(([key, value]) => (value === null ? [] : [[key, localPeer.open(id, key, value)]])),
    );
  }

  ssoUrl(addon: Addon, email: string): string | null {
    const app = this.#localPeer.view().apps.get(addon.app);
    const provider = this.#provider(addon.service);
    return (
      provider.sso?.({
        uuid: addon.id,
        app: app?.name ?? '',
        email,
        timestampSeconds: Math.floor(Date.now() / 1_000),
      }) ?? null
    );
  }

  authenticate(authorization: string | undefined, address: string): ProviderCaller | null {
    const [, scheme = '', value = ''] = /^(bearer|basic)\s+(\S+)\s*$/i.exec(authorization ?? '') ?? [];
    if (scheme.toLowerCase() === 'bearer') {
      const id = this.tokens.read('access', value, Date.now());
      const addon = id === null ? null : this.#liveAddon(id);
      return addon === null ? null : { service: addon.service, addon: addon.id };
    }
    if (scheme === '') return null;
    const [, id = '', password = ''] = /^([^:]*):(.*)$/s.exec(Buffer.from(value, 'base64').toString()) ?? [];
    if (this.#localPeer.view().providers.get(id)?.manifest == null) return null;
    this.#failedLogins.mustNotWait(id, address);
    if (this.#isPassword(id, password)) return { service: id, addon: null };
    this.#failedLogins.note(id, address);
    return null;
  }

  exchange({ type, secret, token }: { type: string; secret: string; token: string }): Tokens {
    const now = Date.now();
    const kind = type === 'refresh_token' ? 'refresh' : 'code';
    const id = this.tokens.read(kind, token, now);
    const addon = id === null ? null : this.#liveAddon(id);
    if (addon === null || !this.#isPassword(addon.service, secret)) {
      throw new PlatformError('unauthorized', 'The grant or the client secret is not valid.', {
        hint: 'A grant code expires after five minutes. The client secret is the password in the manifest',
      });
    }
    return {
      access: this.tokens.make('access', addon.id, now).text,
      refresh: this.tokens.make('refresh', addon.id, now).text,
      expiresInSeconds: ACCESS_SECONDS,
    };
  }

  #liveAddon(id: AddonId): Addon | null {
    const addon = findAddonById(this.#localPeer.view(), id);
    return addon === null || addon.state === 'deprovisioned' ? null : addon;
  }

  #isPassword(service: string, given: string): boolean {
    const provider: Provider | undefined = this.#localPeer.view().providers.get(service);
    if (provider === undefined || provider.manifest === null) return false;
    const { password } = provider.manifest;
    if (isDistrusted(this.#localPeer.view(), password)) return false;
    const known = Buffer.from(this.#localPeer.open('cluster', PROVIDER_PASSWORD_KEY, password));
    const found = Buffer.from(given);
    return known.length === found.length && known.length > 0 && timingSafeEqual(known, found);
  }

  #settings(service: string, view: View = this.#localPeer.view()): Readonly<Record<string, string>> {
    const localPeer = this.#localPeer;
    const { settings } = view.providers.get(service) ?? { settings: {} };
    return Object.fromEntries(
      Object.entries<Sealed>(settings).map(([name, value]) => [
        name,
        localPeer.open('cluster', settingKey(service, name), value),
      ]),
    );
  }
}

function refuseDump({ name, service }: Addon): never {
  throw new PlatformError(
    'invalid_params',
    `Cannot dump or restore "${name}": "${service}" does not support dumps`,
  );
}

function settingKey(service: string, name: string): string {
  return `provider setting ${service} ${name}`;
}

function refuseConnections({ name, service }: Addon): never {
  throw new PlatformError(
    'invalid_params',
    `Cannot manage the connections of "${name}": "${service}" does not support that`,
  );
}

function refuseStatistics({ name }: Addon): never {
  throw new PlatformError('invalid_params', `"${name}" is not a kith-postgresql add-on`);
}
