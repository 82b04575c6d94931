import { isExtraServer } from '../../../../src/data/databases/redis/extra-servers.ts';
import { explain } from '../../../../src/errors.ts';
import type { AddonId, AppId } from '../../../../src/ids.ts';
import type { Addon } from '../../../../src/ledger/addons/addon-types.ts';
import { findAddonById, liveAddons } from '../../../../src/ledger/addons/attachments.ts';
import { ownServers, type OwnServer } from '../../../../src/ledger/thefts/password-duties.ts';
import { SERVER_TYPE, serverAt } from '../../../../src/lib/databases/servers.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { inherit } from '../redis/inherit.ts';
import { RedisServer } from '../redis/redis-server.ts';
import { adminUrlOf, mendServer, urlOf, wantedLogin, type MendParts } from './mend-server.ts';

/** A server refuses its first calls while it sets its password and waits for its role. */
const ATTEMPTS = 30;
const AGAIN_MS = 1_000;
const MEND_MS = 120_000;

type Parts = MendParts & { readonly untilUp: (name: string, signal: AbortSignal) => Promise<void> };

/**
 * A server's files hold its logins, so a backup brings back revoked passwords, or those of another cluster.
 * @returns a warning for each add-on that still cannot log in
 */
export async function mendAfterRestore(
  parts: Parts,
  id: AppId,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const view = parts.localPeer.view();
  const server = ownServers(view.apps).find(({ app }) => app.id === id);
  if (server === undefined) return [];
  const tenants = liveAddons(view).filter(
    (addon) => addon.service === server.kind.provider && serverAt(view, urlOf(parts, addon)) === id,
  );
  if (tenants.length === 0) return [];
  const unmended = (cause: string): readonly string[] => [
    `The server still has the backup's passwords, so apps may be locked out: ${cause}. Once it runs, restore again`,
  ];
  if (!server.app.formation.get(SERVER_TYPE)?.quantity) return unmended('it is stopped');
  try {
    const found = await mendOnceUp(parts, server, tenants, signal);
    return tenants.flatMap(({ id: addon, name, rotation }) => {
      if (rotation !== null)
        return `"${name}" is getting new credentials. If its apps cannot log in afterwards, restore again`;
      return found.has(addon)
        ? []
        : `The backup lacks "${name}", so its apps cannot log in. Restore a backup that has it`;
    });
  } catch (error) {
    return unmended(explain(error));
  }
}

async function mendOnceUp(
  parts: Parts,
  server: OwnServer,
  tenants: readonly Addon[],
  stop: AbortSignal,
): Promise<ReadonlyMap<AddonId, unknown>> {
  const [only, ...others] = tenants;
  for (let attempt = 1; ; attempt += 1) {
    await parts.untilUp(server.app.name, stop);
    const signal = AbortSignal.any([stop, AbortSignal.timeout(MEND_MS)]);
    try {
      if (server.kind.engine === 'redis' && only !== undefined && others.length === 0)
        await inheritKeys(parts, server, only, signal);
      return await mendServer(parts, server, signal);
    } catch (error) {
      if (attempt === ATTEMPTS || signal.aborted) throw error;
      await pause(AGAIN_MS, stop);
    }
  }
}

/** The provider's server passes from app to app, and an older backup of it must not give one app another's keys. */
async function inheritKeys(parts: Parts, server: OwnServer, heir: Addon, signal: AbortSignal): Promise<void> {
  const view = parts.localPeer.view();
  const mayInherit = (former: AddonId): boolean =>
    isExtraServer(view, server.app.id) || (findAddonById(view, former)?.app ?? heir.app) === heir.app;
  const login = wantedLogin(parts, server, heir.id);
  if (!(login instanceof URL)) return;
  await new RedisServer(adminUrlOf(parts, server), parts.here).with(signal, (admin) =>
    inherit(admin, heir.id, login, mayInherit),
  );
}
