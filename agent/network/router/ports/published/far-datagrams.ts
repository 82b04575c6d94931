import { Socket } from 'node:net';
import type { PeerId } from '../../../../../src/ids.ts';
import {
  FRAME,
  FrameReader,
  writeFrame,
} from '../../../../../src/network/routing/published/datagram-frames.ts';
import { PORT_ACCEPTED } from '../../../../../src/network/routing/ports/internal-port-request.ts';
import type { PortKey } from '../../../../../src/network/routing/ports/port-key.ts';
import type { RouteTarget } from '../../../../../src/network/routing/table.ts';
import type { Inbound } from '../../clients/inbound.ts';
import type { Responder } from '../../clients/responder.ts';
import type { RouterCore } from '../../router-core.ts';
import { PROBE_AFTER_MS } from '../port-connection.ts';
import { writeOrDrop } from './carrier.ts';
import { LocalCarrier } from './local-carrier.ts';

/** Passes the UDP flows on another router's link to a local dyno, while that dyno is up and the peer is a member. */
export function serveFarDatagrams(
  core: RouterCore,
  inbound: Inbound,
  peer: PeerId,
  key: PortKey,
  target: RouteTarget,
): Responder {
  // The link can be detached only after its request has been read.
  const start = setImmediate(() => join(core, inbound, peer, key, target));
  const stop = (): void => clearImmediate(start);
  return {
    onBody: () => {},
    onBodyEnd: () => {},
    onClientDrain: () => {},
    onGone: stop,
    onBadBody: () => {
      inbound.destroy();
      stop();
    },
  };
}

function join(core: RouterCore, inbound: Inbound, peer: PeerId, key: PortKey, target: RouteTarget): void {
  const { routes, ports, settings } = core;
  inbound.write(PORT_ACCEPTED);
  const { socket: link, rest } = inbound.detach();
  if (link instanceof Socket) link.setKeepAlive(true, PROBE_AFTER_MS);
  const reservation = ports.reservation(target, key);
  const dyno = new LocalCarrier(target, settings.flowsMax, {
    onReply: (flow, data) => writeOrDrop(link, writeFrame(flow, FRAME.datagram, data)),
    onBroken: () => link.destroy(),
  });
  const stopWatching = routes.watch(() => {
    if (!routes.isMember(peer) || ports.localTarget({ key, dyno: target.dyno })?.port !== target.port)
      link.destroy();
  });
  const reader = new FrameReader();
  const onBytes = (chunk: Buffer): void => {
    for (const { flow, kind, data } of reader.read(chunk)) {
      if (kind === FRAME.datagram) dyno.send(flow, data);
      else if (kind === FRAME.end) dyno.end(flow);
      else if (kind === FRAME.ping) writeOrDrop(link, writeFrame(flow, kind));
    }
  };
  link.on('data', onBytes);
  // `error` is always followed by `close`.
  link.on('error', () => {});
  link.on('end', () => link.destroy());
  link.once('close', () => {
    stopWatching();
    reservation.leave();
    dyno.close();
  });
  if (rest !== null) onBytes(rest);
  link.resume();
}
