/*
 * Replaces the database passwords that a stolen host has. The view shows which step is next.
 *
 * 1. The follower's secret changes in the running servers.
 * 2. A release changes ADMIN_PASSWORD. All versions of the scripts apply it when they start, and the restart ends all sessions.
 * 3. The provider's URL gets that password.
 * 4. Each add-on is rotated. Any earlier, an administrator's session could watch the new password arrive.
 * 5. The logins on the server are made to match the ledger (`mend-logins.ts`). This is repeated after each restore.
 *
 * New passwords derive from the data key, so two peers that take the same step write the same value.
 */
import { hasLeader } from '../../../../src/data/databases/has-leader.ts';
import { extraServerOf } from '../../../../src/data/databases/redis/extra-servers.ts';
import {
  isOpen,
  PASSWORD_VAR,
  primaryDyno,
  SERVER_TYPE,
  serverAt,
} from '../../../../src/lib/databases/servers.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AddonId, AppId, ReleaseId } from '../../../../src/ids.ts';
import type { Addons } from '../../../../src/interfaces/addons.ts';
import type { Addon } from '../../../../src/ledger/addons/addon-types.ts';
import { findAddonById } from '../../../../src/ledger/addons/attachments.ts';
import type { Command } from '../../../../src/ledger/command.ts';
import type { Duty } from '../../../../src/ledger/duty.ts';
import { isSameSealed } from '../../../../src/ledger/same-sealed.ts';
import {
  hasExposedConfig,
  hasExposedPassword,
  ownServers,
  serverCheck,
  type OwnServer,
} from '../../../../src/ledger/thefts/password-duties.ts';
import { hasOutdatedLogins } from '../../../../src/ledger/volumes/recovery.ts';
import { SECRET_KEY } from '../../../../src/ledger/volumes/roles-types.ts';
import { dynosByApp } from '../../../../src/lib/reports/dynos-by-app.ts';
import { secretMaker } from '../secret-maker.ts';
import { PostgresServer } from '../postgres/postgres-server.ts';
import { endEarlySessions } from './mend-logins.ts';
import { adminUrlOf, mendServer, urlOf, wantedLogin, type MendParts } from './mend-server.ts';

const MEND_MS = 120_000;

export type PasswordParts = MendParts & {
  readonly addons: Pick<Addons, 'sealSetting'> & { serverUrl(service: string): URL | null };
};

export function replacePasswords(parts: PasswordParts, { key }: Duty, signal: AbortSignal): Promise<void> {
  const [, app = '', addon = '', check = ''] = key.split('/');
  const worker = new PasswordWorker(parts, check, signal);
  return addon === '' ? worker.renewServer(app as AppId) : worker.renewDatabase(addon as AddonId);
}

class PasswordWorker {
  readonly #parts: PasswordParts;
  readonly #check: string;
  readonly #signal: AbortSignal;

  constructor(parts: PasswordParts, check: string, signal: AbortSignal) {
    this.#parts = parts;
    this.#check = check;
    this.#signal = signal;
  }

  async renewServer(id: AppId): Promise<void> {
    const { localPeer } = this.#parts;
    const isExposed = (server: OwnServer): boolean => hasExposedPassword(localPeer.view(), server);
    let server = await this.#serverWhen(id, (now) => {
      if (isExposed(now)) return this.#mayRestart(now);
      // A server that is down starts with the new password, and its recovery needs the URL at once.
      const primary = primaryDyno(now.app, localPeer.peers());
      return primary === null || hasPassword(now, primary.release);
    });
    // The new password makes a new duty.
    if (isExposed(server)) return this.#changePasswords(server);
    await this.#updateProvider(server);
    do server = await this.#serverWhen(id, (now) => this.#hasRestarted(now));
    while (!(await this.#mend(server)));
    await this.#command({ type: 'theft.dismiss', secrets: [this.#check] });
  }

  async renewDatabase(id: AddonId): Promise<void> {
    const { localPeer } = this.#parts;
    const addon = (): Addon => {
      const found = findAddonById(localPeer.view(), id);
      if (found !== null) return found;
      throw new Error('The add-on is gone');
    };
    for (;;) {
      await this.#until(() => addon().rotation === null && this.#hasSafeServer(addon()));
      if (!hasExposedConfig(localPeer.view(), addon())) break;
      this.#mustStayOnServer(addon());
      await this.#command({ type: 'addon.rotate', app: addon().app, addon: id });
    }
    await this.#command({ type: 'theft.dismiss', secrets: [this.#check] });
  }

  /** A restart would break off a recovery. A follower that restarts before it takes over cannot prove that it has all writes. */
  #mayRestart({ app, volume }: OwnServer): boolean {
    if (volume !== null && (volume.recovery !== undefined || volume.hold !== null)) return false;
    if (volume?.roles?.follower == null || app.formation.get(SERVER_TYPE)?.quantity === 0) return true;
    return hasLeader(app, volume, this.#parts.localPeer.peers());
  }

  async #changePasswords({ app: { id: app, heads }, volume }: OwnServer): Promise<void> {
    const { localPeer } = this.#parts;
    const derive = secretMaker(localPeer);
    const request = `new password after ${heads.join(' ')}`;
    const config = { [PASSWORD_VAR]: localPeer.seal(app, PASSWORD_VAR, derive(app, request)) };
    if (volume?.replication !== undefined) {
      const hex = Buffer.from(derive(app, volume.id), 'base64url').toString('hex');
      const secret = localPeer.seal(app, SECRET_KEY, hex);
      await this.#command({ type: 'volume.renewSecret', app, volume: volume.id, secret });
    }
    await this.#command({ type: 'config.patch', app, config }, request);
  }

  async #updateProvider(server: OwnServer): Promise<void> {
    const { localPeer, addons } = this.#parts;
    const [{ provider }, url] = [server.kind, this.#newProviderUrl(server)];
    if (url === null) return;
    const settings = {
      ...localPeer.view().providers.get(provider)?.settings,
      server: addons.sealSetting(provider, 'server', url),
    };
    await this.#command({ type: 'provider.set', provider, manifest: null, settings });
  }

  /** Null if the provider has the password already, or does not log in as this server's administrator. */
  #newProviderUrl(server: OwnServer): string | null {
    const { localPeer, addons } = this.#parts;
    const url = addons.serverUrl(server.kind.provider);
    const { username, password } = new URL(adminUrlOf(this.#parts, server));
    if (url?.username !== username || serverAt(localPeer.view(), url) !== server.app.id) return null;
    return url.password === password ? null : Object.assign(url, { password }).href;
  }

  /** Whether the server is open, and no live copy still runs with an earlier password. */
  #hasRestarted(server: OwnServer): boolean {
    const [{ app, volume }, peers] = [server, this.#parts.localPeer.peers()];
    const primary = primaryDyno(app, peers);
    if (primary === null || !isOpen(primary) || hasOutdatedLogins(app)) return false;
    if (volume !== null && (volume.hold !== null || !volume.ready)) return false;
    const live = peers.flatMap(({ verdict, facts }) =>
      verdict === 'alive' && facts !== null ? (dynosByApp(facts).get(app.id) ?? []) : [],
    );
    return [primary, ...live].every(({ release }) => hasPassword(server, release));
  }

  #hasSafeServer(addon: Addon): boolean {
    const view = this.#parts.localPeer.view();
    const server = this.#serverOf(serverAt(view, urlOf(this.#parts, addon)));
    if (server === undefined) return true;
    return (
      !hasExposedPassword(view, server) && this.#hasRestarted(server) && this.#newProviderUrl(server) === null
    );
  }

  /** A rotation gives apps a URL on the provider's present server, which may lack their data. */
  #mustStayOnServer(addon: Addon): void {
    const { localPeer, addons } = this.#parts;
    if (extraServerOf(localPeer.view(), addon.id) !== null) return;
    if (addons.serverUrl(addon.service)?.host === urlOf(this.#parts, addon)?.host) return;
    throw new PlatformError('conflict', `"${addon.name}" is not at the address of its provider's server`, {
      hint: 'If that server has its data, rotate its credentials yourself. Otherwise move the data to a new add-on, and destroy this one',
    });
  }

  /** Returns whether all logins match the ledger. If not, it returns when another attempt can do more. */
  async #mend(server: OwnServer): Promise<boolean> {
    const signal = AbortSignal.any([this.#signal, AbortSignal.timeout(MEND_MS)]);
    const { app, kind, volume } = server;
    const upAt = primaryDyno(app, this.#parts.localPeer.peers())?.since ?? 0;
    if (kind.engine === 'postgresql' && volume?.recovery === undefined)
      await endEarlySessions(
        new PostgresServer(adminUrlOf(this.#parts, server), this.#parts.here),
        upAt,
        signal,
      );
    const asked = await mendServer(this.#parts, server, signal);
    const hasChanged = (): boolean =>
      asked.entries().some(([id, was]) => String(was) !== String(wantedLogin(this.#parts, server, id)));
    if (asked.values().some((was) => was === 'later')) await this.#until(hasChanged);
    else if (!hasChanged()) return true;
    return false;
  }

  #serverOf(id: AppId | null): OwnServer | undefined {
    return ownServers(this.#parts.localPeer.view().apps).find(({ app }) => app.id === id);
  }

  /** Never resolves once the server needs another check, because that ends this duty. */
  async #serverWhen(id: AppId, holds: (server: OwnServer) => boolean): Promise<OwnServer> {
    const find = (): OwnServer | undefined => {
      const server = this.#serverOf(id);
      return server && serverCheck(this.#parts.localPeer.view(), server) === this.#check && holds(server)
        ? server
        : undefined;
    };
    await this.#until(() => find() !== undefined);
    return find() ?? this.#serverWhen(id, holds);
  }

  async #until(condition: () => boolean): Promise<void> {
    await this.#parts.localPeer.when(condition, { withinMs: Infinity, signal: this.#signal });
    this.#signal.throwIfAborted();
  }

  #command(command: Command, request: string | null = null): Promise<unknown> {
    return this.#parts.localPeer.command(command, { user: 'kith', request });
  }
}

function hasPassword({ app, password }: OwnServer, release: ReleaseId): boolean {
  return isSameSealed(app.releases.get(release)?.config.get(PASSWORD_VAR)?.value ?? null, password);
}
