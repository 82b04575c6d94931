import type { Server } from 'node:http';
import type { Duplex } from 'node:stream';
import { finished } from 'node:stream/promises';
import { roleOf, type Caller } from '../../../src/api/access.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import { localAppOf } from '../../../src/ledger/ordered-apps/local-app.ts';
import { TUNNEL_REPLY } from '../../../src/previous-release.ts';
import { officeCaller } from '../../../src/sites/tunnel/office-caller.ts';
import { tunnelService } from '../../../src/sites/tunnel/tunnel-service.ts';
import type { Api } from '../api.ts';
import { attachByUpgrade } from '../attach-upgrade.ts';

/** Half of a link's channels, so that users who may only view an app cannot hold up the office's orders. */
export const TUNNELS_MAX = 64;

/** @param serverFor makes a server that answers every request as this caller's, and listens nowhere */
export function serveTunnels(api: Api, serverFor: (caller: Caller) => Server): void {
  const open = new Set<AbortSignal>();
  api.siteLinks.serve(tunnelService, async (user, link, closed) => {
    const app = user.app === null ? null : localAppOf(api.localPeer.view(), link, user.app as AppId)?.id;
    if (app === undefined)
      throw notFound('app', `The site "${link.name}" does not have this app`, 'See `kith sites`');
    for (const each of open) if (each.aborted) open.delete(each);
    if (open.size >= TUNNELS_MAX)
      throw new PlatformError(
        'rate_limit',
        `The site "${link.name}" is already running ${TUNNELS_MAX} commands`,
        {
          hint: 'End some of them, such as those that follow a log',
        },
      );
    open.add(closed);
    const caller = officeCaller(user, app);
    await recordRole(api, caller, user.isAdmin);
    return {
      reply: TUNNEL_REPLY,
      async stream(channel) {
        serverFor(caller)
          .on('upgrade', (message, socket, head) =>
            attachByUpgrade(api.attachSessions, message, socket, head),
          )
          .emit('connection', withTimeout(channel));
        await finished(channel).catch((err: unknown) => api.log.debug({ err }, 'client disconnected'));
      },
    };
  });
}

/** The ledger's own checks look a role up by name, also after the request. A role without a token is no login. */
async function recordRole({ localPeer, log }: Api, { user }: Caller, isAdmin: boolean): Promise<void> {
  if (isAdmin === (roleOf(localPeer.view(), user) === 'admin')) return;
  await localPeer
    .command({ type: 'user.set', user, role: isAdmin ? 'admin' : 'collaborator' }, { user, request: null })
    // A site that cannot write must still be open to repairs.
    .catch((err: unknown) => log.warn({ err, user }, 'role not recorded'));
}

/** Handlers of uploads and downloads limit a client's silence with the `setTimeout` of its socket. */
function withTimeout(channel: Duplex): Duplex {
  let timer: NodeJS.Timeout | undefined;
  for (const event of ['data', 'drain']) channel.on(event, () => timer?.refresh());
  channel.once('close', () => clearTimeout(timer));
  return Object.assign(channel.resume(), {
    setTimeout(ms: number): Duplex {
      clearTimeout(timer);
      timer = ms === 0 ? undefined : setTimeout(() => channel.destroy(), ms).unref();
      return channel;
    },
  });
}
