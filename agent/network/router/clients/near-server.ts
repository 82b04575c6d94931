import { createServer, Socket, type Server } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { AppId } from '../../../../src/ids.ts';
import { answerChallenge } from '../../../../src/network/routing/answer-challenge.ts';
import type { ByteWriter } from '../../../../src/network/routing/http1/byte-writer.ts';
import { clientOf, plainAddress, shareOf } from '../../../../src/network/routing/client-of.ts';
import {
  tellOfClient,
  type Caller,
  type ClientStory,
  type Trust,
} from '../../../../src/network/routing/client-story.ts';
import { dashboardLocation } from '../../../../src/network/routing/dashboard-redirect.ts';
import type { Rejection } from '../../../../src/network/routing/http1/http-syntax.ts';
import { hostName, matchHostname } from '../../../../src/network/routing/match-hostname.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import { endingPart } from '../../../../src/network/routing/simple/simple-log-line.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import { acceptBare, type BareConnection } from '../io/bare-connection.ts';
import { EarlyRequest } from '../dynos/early-request.ts';
import { Exchange } from '../requests/exchange.ts';
import type { HeadStart } from './head-start.ts';
import { ClientSession } from '../http2/client-session.ts';
import { Inbound, type InboundOwner } from './inbound.ts';
import type { Responder } from './responder.ts';
import type { ClientTls } from './client-tls.ts';
import { portOf } from '../io/listen.ts';
import { NearPlan } from './near-plan.ts';
import { Opening } from './opening.ts';
import type { Proxies } from './proxies.ts';
import { refuseRequest } from './refuse-request.ts';
import { challengeReply, codeReply, dashboardReply, noSuchAppReply } from './reply.ts';
import { keepsAlive } from '../requests/response-relay.ts';
import type { Roster } from '../io/roster.ts';
import type { Connection, RouterCore } from '../router-core.ts';
import type { Shortcut, ShortcutOwner } from './shortcut.ts';
import { takeShortcut } from './take-shortcut.ts';
import { Wire, wireOf } from '../io/wire.ts';
import { passGate } from '../gate/pass-gate.ts';
import { Doorstep } from '../sni-routing/doorstep.ts';
import { isPublicName } from '../../../../src/network/routing/sni-routing/public-name.ts';

/** Serves clients over HTTP and HTTPS on one port. */
export function createNearServer(core: RouterCore, tls: ClientTls, connections: Roster<Connection>): Server {
  const { clientConnectionsMax } = core.settings;
  let port = 0;
  let count = 0;
  const accept = (connection: Socket | BareConnection, remote: string): void => {
    const address = plainAddress(remote);
    const client = clientOf(address);
    // A trusted proxy carries many clients, so the per-client limit does not apply.
    const isGreedy =
      core.callers.get(client) >= shareOf(clientConnectionsMax) && !core.proxies.includes(address);
    if (isGreedy || count >= clientConnectionsMax) return new Wire(connection).destroy();
    count += 1;
    core.callers.add(client);
    const wire = new Wire(connection, () => {
      count -= 1;
      core.callers.remove(client);
    });
    const caller: Caller = { address, client, port, protocol: 'http' };
    const { table } = core.routes;
    if (table?.passedNames === undefined && table?.outsiders === undefined)
      return open(core, tls, wire, caller, connections);
    connections.add(
      new Doorstep(wire, core, caller, connections, (known) => open(core, tls, wire, known, connections)),
    );
  };
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
    accept(socket, socket.remoteAddress ?? ''),
  );
  return server.on('listening', () => {
    port = portOf(server);
    acceptBare(server, accept);
  });
}

function open(
  core: RouterCore,
  tls: ClientTls,
  wire: Wire,
  plain: Caller,
  connections: Roster<Connection>,
): void {
  const opening = new Opening(wire, core, tls, (opened, isHttp2) => {
    connections.delete(opening);
    if (opened === null) return;
    const caller: Caller = opened instanceof TLSSocket ? { ...plain, protocol: 'https' } : plain;
    const owner = new NearOwner(core, caller, opened instanceof TLSSocket ? opened : null, connections);
    if (isHttp2 && opened instanceof Socket) {
      const session = new ClientSession(
        core,
        opened,
        caller,
        (bridge) => new Inbound(wireOf(bridge), owner, core),
      );
      connections.add(session);
      opened.once('close', () => connections.delete(session));
    } else connections.add(new Inbound(opened instanceof Wire ? opened : wireOf(opened), owner, core));
  });
  connections.add(opening);
}

class NearOwner implements InboundOwner, ShortcutOwner {
  readonly caller: Caller;
  readonly ending: ByteWriter;
  readonly #core: RouterCore;
  readonly #tlsVersion: string | null;
  readonly #serverName: string | null;
  /** The list that `#trust` was computed from. The agent may replace it while the connection is open. */
  #proxies: Proxies | null = null;
  #trust: Trust = 'nothing';
  readonly #connections: Roster<Connection>;
  /** The number of requests at the last decision on moving the client. */
  #decidedAt = 0;
  #isMoving = false;

  constructor(core: RouterCore, caller: Caller, secure: TLSSocket | null, connections: Roster<Connection>) {
    this.#core = core;
    this.caller = caller;
    this.#tlsVersion = secure?.getProtocol() ?? null;
    this.ending = endingPart(this.#tlsVersion);
    this.#serverName = (secure !== null && secure.servername) || null;
    this.#connections = connections;
  }

  takesMore(requests: number): boolean {
    const { settings, spread, isClosing } = this.#core;
    if (!this.#isMoving && requests - this.#decidedAt >= settings.busyClientRequests) {
      this.#isMoving = spread.movesClient();
      this.#decidedAt = requests;
    }
    return !isClosing && !this.#isMoving;
  }

  takeShortcut(inbound: Inbound, data: Buffer): Shortcut | null {
    return this.caller.isOutsider ? null : takeShortcut(this.#core, this, inbound, data);
  }

  startExchange(inbound: Inbound, head: RequestHead, app: AppId, start: HeadStart | null): Exchange {
    const plan = new NearPlan(this.#core, this.#tellOfClient(head, app), this.#tlsVersion, head, app, start);
    return new Exchange(this.#core, inbound, head, plan, start);
  }

  onRequest(inbound: Inbound, head: RequestHead): Responder | null {
    const { routes, settings } = this.#core;
    const { client } = this.caller;
    if (routes.table !== null || !routes.mayHold('table', client, settings.heldPerAppMax))
      return this.#serve(inbound, head);
    return new EarlyRequest(this.#core, inbound, client, () => this.#serve(inbound, head));
  }

  #serve(inbound: Inbound, head: RequestHead): Responder | null {
    const { table } = this.#core.routes;
    const isHidden = this.caller.isOutsider === true && !isPublicName(table, head.host);
    const authorization =
      isHidden || table?.challenges === undefined ? null : answerChallenge(table, head, Date.now());
    const app =
      isHidden || table === null || authorization !== null ? null : this.#core.routes.appAt(head.host);
    if (table !== null && app !== null) return this.#serveApp(table, inbound, head, app);
    const isAlive = keepsAlive(head) && head.body === 0 && inbound.mayKeepAlive;
    const dashboard = isHidden ? null : table && dashboardLocation(table, head, this.caller.protocol);
    inbound.write(
      dashboard === null
        ? replyHere(table, authorization, head.method, isAlive)
        : dashboardReply(dashboard, head.method, isAlive),
    );
    inbound.endResponse(isAlive);
    return null;
  }

  #serveApp(table: RouteTable, inbound: Inbound, head: RequestHead, app: AppId): Responder | null {
    const core = this.#core;
    if (table.apps[app]?.policy?.gate === undefined && !core.routes.isPrivate(head.host))
      return this.startExchange(inbound, head, app, null);
    const client = this.#tellOfClient(head, app);
    return passGate(
      { core, table, head, client, address: this.caller.address },
      inbound,
      app,
      this.#tlsVersion,
    );
  }

  #tellOfClient(head: RequestHead, app: AppId): ClientStory {
    const { proxies, proxyWatch, routes } = this.#core;
    if (this.#proxies !== proxies) {
      this.#proxies = proxies;
      this.#trust = proxies.trustIn(this.caller.address);
    }
    // Some proxies, such as Cloudflare, forward the client's X-Forwarded-Host. A foreign hostname could make the app
    // redirect users elsewhere.
    const mayBeAskedAs = (host: string): boolean =>
      hostName(head.host).endsWith('.localhost') ||
      (routes.table !== null && matchHostname(routes.table, host) === app);
    const story = tellOfClient(head, this.caller, this.#trust, proxies, mayBeAskedAs);
    const { address, isOutsider } = this.caller;
    if (isOutsider) return story;
    if (this.#trust !== 'all' && story.forwardedFor !== address && !proxies.isOff) proxyWatch.see(address);
    return story;
  }

  refuse(rejection: Rejection, received: Buffer, mayWait: boolean): string | null {
    const caller = { ...this.caller, tlsVersion: this.#tlsVersion, serverName: this.#serverName };
    return refuseRequest(this.#core, caller, rejection, received, mayWait);
  }

  onClose(inbound: Inbound): void {
    this.#connections.delete(inbound);
  }
}

/** Builds the response to a request that is not routed to an app. */
function replyHere(
  table: RouteTable | null,
  authorization: string | null,
  method: string,
  isAlive: boolean,
): string {
  if (authorization !== null) return challengeReply(authorization, method, isAlive);
  // Without a table we cannot tell whether the app exists, so report a platform error instead of a 404.
  return table === null ? codeReply('H99', method, isAlive) : noSuchAppReply(method, isAlive);
}
