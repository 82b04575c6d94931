import { Socket } from 'node:net';
import type { PeerId } from '../../../../src/ids.ts';
import {
  PORT_ACCEPTED,
  type InternalPortRequest,
} from '../../../../src/network/routing/ports/internal-port-request.ts';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import type { Reservation } from '../requests/reservation.ts';
import { connectDyno } from '../dynos/dyno-connect.ts';
import type { Failure } from '../requests/failures.ts';
import type { Inbound } from '../clients/inbound.ts';
import type { Responder } from '../clients/responder.ts';
import { PROBE_AFTER_MS } from './port-connection.ts';
import { serveFarDatagrams } from './published/far-datagrams.ts';
import { farReply } from '../clients/reply.ts';
import type { RouterCore } from '../router-core.ts';
import { isForDatagrams } from '../../../../src/network/routing/ports/open-services.ts';
import { BufferingConnection, isBuffered } from '../bodies/buffering-connection.ts';

/**
 * Handles another router's request for a port. Connects only to a local dyno that our own table lists as up
 * for that port.
 * @returns null if the response has already been sent
 */
export function serveFarPort(
  core: RouterCore,
  inbound: Inbound,
  peer: PeerId,
  request: InternalPortRequest,
): Responder | null {
  const target = core.ports.localTarget(request);
  const { key } = request;
  if (target !== null && isForDatagrams(key)) return serveFarDatagrams(core, inbound, peer, key, target);
  if (target !== null)
    return new FarPort(core, inbound, peer, target, core.ports.reservation(target, request.key));
  inbound.write(farReply('no-such-dyno', true));
  inbound.endResponse(true);
  return null;
}

/** Connects to the dyno and splices it to the near router's link, for as long as that router's peer is a member. */
class FarPort implements Responder {
  readonly #core: RouterCore;
  readonly #inbound: Inbound;
  readonly #peer: PeerId;
  readonly #reservation: Reservation;
  readonly #stopConnecting: () => void;

  constructor(
    core: RouterCore,
    inbound: Inbound,
    peer: PeerId,
    target: RouteTarget,
    reservation: Reservation,
  ) {
    this.#core = core;
    this.#inbound = inbound;
    this.#peer = peer;
    this.#reservation = reservation;
    this.#stopConnecting = connectDyno(target, core.settings.connectMs, (result) =>
      typeof result === 'string' ? this.#refuse(result) : this.#join(target, result),
    );
  }

  onBody(): void {
    // The request has no body.
  }

  onBodyEnd(): void {}

  onBadBody(): void {
    this.#inbound.destroy();
    this.onGone();
  }

  onClientDrain(): void {}

  onGone(): void {
    this.#stopConnecting();
    this.#reservation.leave();
  }

  #refuse(failure: Failure): void {
    this.#reservation.leave();
    this.#inbound.write(farReply(failure, true));
    this.#inbound.endResponse(true);
  }

  #join(target: RouteTarget, dyno: Socket): void {
    this.#inbound.write(PORT_ACCEPTED);
    const { socket, rest } = this.#inbound.detach();
    const server = isBuffered(this.#core, target) ? new BufferingConnection(this.#core, target, dyno) : dyno;
    if (rest !== null) server.write(rest);
    for (const end of [socket, dyno]) if (end instanceof Socket) end.setKeepAlive(true, PROBE_AFTER_MS);
    const { routes } = this.#core;
    // The connection can last for days, so close it if the peer is removed.
    const stopWatching = routes.watch(() => {
      if (!routes.isMember(this.#peer)) socket.destroy();
    });
    this.#core.ports.splices.join(target.dyno, socket, server, () => {
      stopWatching();
      this.#reservation.leave();
    });
  }
}
