import { createServer, type Server, type TLSSocket } from 'node:tls';
import type { PeerId } from '../../../../src/ids.ts';
import { parseLinkRequest, writeFates } from '../../../../src/network/routing/link-request.ts';
import { parseInternalPortRequest } from '../../../../src/network/routing/ports/internal-port-request.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import { Exchange } from '../requests/exchange.ts';
import { FarLinks } from './far-links.ts';
import { FarPlan } from './far-plan.ts';
import { serveFarPort } from '../ports/far-port.ts';
import { wireOf } from '../io/wire.ts';
import { Inbound, type InboundOwner } from '../clients/inbound.ts';
import type { Responder } from '../clients/responder.ts';
import type { PeerTls } from './peer-tls.ts';
import { rejectionReply } from '../clients/reply.ts';
import type { Roster } from '../io/roster.ts';
import type { Connection, RouterCore } from '../router-core.ts';
import { isPulseRequest } from '../../../../src/network/routing/pulse-request.ts';
import { parseStopRequest } from '../../../../src/network/routing/stop-request.ts';
import type { Stops, Sender } from '../stops/stops.ts';

/** Serves other peers' routers. Reads no request until the handshake has authenticated a member. */
export function createFarServer(
  core: RouterCore,
  tls: PeerTls,
  connections: Roster<Connection>,
  isPortShared: () => boolean,
  stops: Stops,
): Server {
  const context = {
    settings: { ...core.settings, keepAliveMs: FAR_KEEP_ALIVE_MS, headMs: FAR_KEEP_ALIVE_MS },
    deadlines: core.deadlines,
  };
  const links = new FarLinks(isPortShared);
  const owner = (peer: PeerId, address: string): InboundOwner =>
    farOwner(core, { peer, address }, links, stops, (inbound) => {
      connections.delete(inbound);
      links.delete(peer, inbound);
    });
  const server = createServer(tls.serverOptions(), (socket: TLSSocket) => {
    const peer = tls.peerOf(socket);
    if (peer === null) {
      socket.destroy();
      return;
    }
    const address = socket.remoteAddress ?? '';
    const inbound = new Inbound(wireOf(socket), owner(peer, address), context);
    connections.add(inbound);
    links.add(peer, inbound);
    core.links.lost.watch(peer, socket);
  });
  // Node leaves the connection open when a handshake times out. Strangers can cause this, so it is not logged.
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  return server;
}

/** Long enough for the near router to close idle links first. Closing one here could race with a new request. */
const FAR_KEEP_ALIVE_MS = 600_000;

function farOwner(
  core: RouterCore,
  sender: Sender,
  links: FarLinks,
  stops: Stops,
  onClose: (inbound: Inbound) => void,
): InboundOwner {
  const { peer } = sender;
  return {
    takesMore: () => !core.isClosing,
    onRequest(inbound: Inbound, head: RequestHead): Responder | null {
      // The peer may have been removed since the handshake.
      if (!core.routes.isMember(peer)) {
        inbound.destroy();
        return null;
      }
      const port = parseInternalPortRequest(head);
      if (port !== null) return serveFarPort(core, inbound, peer, port);
      const scope = parseStopRequest(head);
      if (scope !== null) return stops.serve(inbound, sender, scope);
      if (isPulseRequest(head)) return stops.servePulse(inbound);
      const sent = parseLinkRequest(head);
      if (sent !== null) {
        inbound.write(writeFates(sent.map((each) => links.fateOf(peer, each))));
        inbound.endResponse(true);
        return null;
      }
      return new Exchange(core, inbound, head, new FarPlan(core, head));
    },
    refuse: (rejection) => rejectionReply(rejection, ''),
    onClose,
  };
}
