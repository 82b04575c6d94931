import { createSocket, type Socket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import type { RouteTarget } from '../../../../../src/network/routing/table.ts';
import type { Carrier, CarrierOwner } from './carrier.ts';

/** `early` holds the datagrams that arrive in the moment before the socket is connected. */
type FlowSocket = { readonly socket: Socket; early: Buffer[] | null };

/** Gives each flow its own socket to a local dyno, which therefore sees each client at a different port. */
export class LocalCarrier implements Carrier {
  readonly #target: RouteTarget;
  readonly #flowsMax: number;
  readonly #owner: CarrierOwner;
  readonly #flows = new Map<number, FlowSocket>();

  constructor(target: RouteTarget, flowsMax: number, owner: CarrierOwner) {
    this.#target = target;
    this.#flowsMax = flowsMax;
    this.#owner = owner;
  }

  send(flow: number, data: Buffer): void {
    const { socket, early } = this.#flows.get(flow) ?? this.#open(flow);
    if (early === null) socket.send(data);
    else early.push(data);
  }

  end(flow: number): void {
    this.#flows.get(flow)?.socket.close();
    this.#flows.delete(flow);
  }

  close(): void {
    for (const flow of this.#flows.keys()) this.end(flow);
  }

  #open(flow: number): FlowSocket {
    // A congested link can drop the frame that ends a flow.
    if (this.#flows.size >= this.#flowsMax) this.end(this.#flows.keys().next().value ?? flow);
    const { host, port } = this.#target;
    const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
    const opened: FlowSocket = { socket, early: [] };
    this.#flows.set(flow, opened);
    socket.on('message', (data) => this.#owner.onReply(flow, data));
    // The dyno does not listen yet, or the host is out of sockets. The flow's next datagram tries again.
    socket.on('error', () => {
      if (this.#flows.get(flow) === opened) this.end(flow);
    });
    socket.once('connect', () => {
      for (const data of opened.early ?? []) socket.send(data);
      opened.early = null;
    });
    socket.connect(port, host);
    return opened;
  }
}
