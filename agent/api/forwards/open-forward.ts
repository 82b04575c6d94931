/* Where the connections of `ps:forward` lead. Each looks its target up anew, and so follows restarts and failovers. */
import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { appRef } from '../../../src/api/app.ts';
import type { RunningDyno } from '../../../src/api/dynos/dyno.ts';
import type { ForwardResource } from '../../../src/api/endpoints/forwards.ts';
import { messageOf, notFound, PlatformError } from '../../../src/errors.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { DynoPort } from '../../../src/interfaces/runtime.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import { attachedHere, findAddonById } from '../../../src/ledger/addons/attachments.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { FORMAT_WITH_FORWARDS } from '../../../src/ledger/format.ts';
import { serverKind } from '../../../src/lib/databases/engines.ts';
import { atInternalHost } from '../../../src/lib/names/internal-host.ts';
import { mustHaveFormat } from '../../../src/upgraded.ts';
import { openSocket } from '../../lib/open-socket.ts';
import { created, type ApiRequest } from '../api.ts';
import { attachUrlOf } from '../attach-url.ts';
import type { Reply } from '../reply.ts';
import { isExpected, mustFindRunning, RESTART_MS } from '../resources/inside.ts';
import { serveForward, type ForwardTarget } from './serve-forward.ts';

const RETRY_MS = 250;
const CONNECT_MS = 10_000;

export function forwardToDyno(request: ApiRequest, ports: readonly DynoPort[]): Reply<ForwardResource> {
  const app = request.app();
  try {
    if (!isExpected(request, app)) reachableDyno(request, app);
  } catch (error) {
    // A client that reconnects gives up after a 404, but a dyno may come back.
    if (!(error instanceof PlatformError)) throw error;
    throw new PlatformError('conflict', error.message, { hint: error.hint });
  }
  const what = `${ports.length === 1 ? 'port' : 'ports'} ${ports.join(', ')} of ${request.param('dyno')}`;
  const dials = ports.map((port) => (signal: AbortSignal) => dialDyno(request, app, port, signal));
  return open(request, what, null, { dials, isGone: () => liveApp(request, app) === null });
}

export function forwardToAddon(request: ApiRequest): Reply<ForwardResource> {
  const { localPeer, runtime } = request.api;
  const app = request.app();
  const addon = mustFindAttached(request, app);
  const dial = async (): Promise<Duplex> => {
    const { host, port } = addressOf(localPeer, addon.id);
    // For a server that Kith runs, this is the router, which holds connections during a failover.
    const place = { host: atInternalHost(host, runtime.internalHost), port };
    return await openSocket(place, CONNECT_MS).catch((cause: unknown) => {
      throw new PlatformError(
        'unavailable',
        `Cannot reach the server of "${addon.name}": ${messageOf(cause)}`,
        {
          hint: 'See `kith doctor`',
        },
      );
    });
  };
  const isGone = (): boolean => {
    const now = liveApp(request, app);
    return now === null || attachedHere(now, addon.id).length === 0;
  };
  return open(request, addon.name, addressOf(localPeer, addon.id).url, { dials: [dial], isGone });
}

function open(
  request: ApiRequest,
  what: string,
  url: string | null,
  target: ForwardTarget,
): Reply<ForwardResource> {
  const { api, caller } = request;
  const app = request.app();
  const grant = request.grant('operate');
  const stream = serveForward(api, target);
  const attachUrl = attachUrlOf(request, grant, { stream, isRaw: true, hasTty: false, endsInput: false });
  const text = `Forwarding to ${what} started by user ${caller.user}`;
  api.logs.append({ app: app.id, source: 'heroku', process: 'forward', text });
  return created({ app: appRef(app), attach_url: attachUrl, database_url: url });
}

function liveApp(request: ApiRequest, { id }: App): App | null {
  const app = request.view().apps.get(id);
  return app === undefined || app.destroyed ? null : app;
}

function reachableDyno(request: ApiRequest, app: App): RunningDyno {
  const dyno = mustFindRunning(request, app);
  if (dyno.peer !== request.api.localPeer.self)
    mustHaveFormat(request.view(), FORMAT_WITH_FORWARDS, 'forward a port to a dyno on another host');
  return dyno;
}

/** Waits for a dyno that starts, restarts or moves. One that is up gets a single try. */
async function dialDyno(request: ApiRequest, app: App, port: DynoPort, signal: AbortSignal): Promise<Duplex> {
  const until = performance.now() + RESTART_MS;
  for (;;) {
    let isUp = false;
    try {
      const { dyno, name, peer, state } = reachableDyno(request, liveApp(request, app) ?? app);
      isUp = state === 'up';
      return await request.api.localPeer.connectTo({ app: app.id, dyno, name, peer }, port);
    } catch (error) {
      if (!(error instanceof PlatformError) || performance.now() > until) throw error;
      if (error.resource === 'port' ? isUp : !['not_found', 'unavailable'].includes(error.code)) throw error;
    }
    await sleep(RETRY_MS, undefined, { signal });
  }
}

function mustFindAttached(request: ApiRequest, app: App): Addon {
  const asked = request.param('addon');
  for (const attachment of app.attachments.values()) {
    const addon = findAddonById(request.view(), attachment.addon);
    if (addon !== null && [addon.id, addon.name, attachment.name].includes(asked)) return addon;
  }
  throw notFound(
    'addon',
    `That add-on is not attached to "${app.name}"`,
    `See \`kith addons -a ${app.name}\``,
  );
}

/** Only an admin chooses the server of a built-in provider. Another provider's URL could lead the agent anywhere. */
function addressOf(localPeer: LocalPeer, id: AddonId): { url: string; host: string; port: number } {
  const addon = findAddonById(localPeer.view(), id);
  const kind = serverKind(addon?.service ?? null);
  if (addon === null || kind === null) {
    throw new PlatformError(
      'invalid_params',
      `Cannot forward to "${addon?.name ?? id}": it is not one of Kith's databases`,
      {
        hint: 'Connect to the address in its config var',
      },
    );
  }
  const sealed = addon.config.get(kind.configVar) ?? null;
  const url = sealed === null ? null : URL.parse(localPeer.open(id, kind.configVar, sealed));
  if (url === null)
    throw new PlatformError('conflict', `"${addon.name}" has no address: it is ${addon.state}`);
  return {
    url: url.href,
    host: url.hostname.replace(/^\[|\]$/g, ''),
    port: Number(url.port || kind.defaultPort),
  };
}
