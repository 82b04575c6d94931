import type { RemoteInfo, Socket as UdpSocket } from 'node:dgram';
import type { Socket } from 'node:net';
import { DATAGRAM_BYTES_MAX } from '../../../../../src/network/routing/published/datagram-frames.ts';
import { proxyHeader } from '../../../../../src/network/routing/published/proxy-header.ts';
import { RateLimit } from '../../../../../src/network/routing/published/rate-limit.ts';
import { clientOf, plainAddress, shareOf } from '../../../../../src/network/routing/client-of.ts';
import type { PublishedKey } from '../../../../../src/network/routing/ports/port-key.ts';
import type { PublishedRoute } from '../../../../../src/network/routing/table.ts';
import type { Roster } from '../../io/roster.ts';
import { cut } from '../../../../lib/splice.ts';
import { Counter } from '../../../../lib/counter.ts';
import type { Connection, RouterCore } from '../../router-core.ts';
import { PortComplaints } from '../port-complaints.ts';
import { PortConnection } from '../port-connection.ts';
import { sendOrDrop } from './carrier.ts';
import type { FlowTable, KnownFlow } from './flow-table.ts';
import { UdpPort } from './udp-port.ts';

/** What all published ranges share. */
export type SharedTraffic = {
  readonly core: RouterCore;
  readonly connections: Roster<Connection>;
  readonly flows: FlowTable;
  /** Open TCP connections. */
  count: number;
};

const NOT_ALLOWED = 'Client not allowed';

/** Admits the clients of one published range within its limits, and sends them on to dynos. */
export class RangeTraffic {
  route: PublishedRoute;
  readonly #shared: SharedTraffic;
  readonly #complaints: PortComplaints;
  readonly #arrivals: RateLimit;
  readonly #datagrams: RateLimit;
  readonly #ofClients = new Counter<string>();
  #count = 0;
  /** Remembers which rules admitted each UDP flow. A flow never closes, so it is checked again when they change. */
  readonly #admitted = new WeakMap<KnownFlow, PublishedRoute['access']>();
  readonly #udpPorts = new Map<number, UdpPort>();

  constructor(shared: SharedTraffic, route: PublishedRoute) {
    const { core } = shared;
    this.route = route;
    this.#shared = shared;
    this.#complaints = new PortComplaints(core, this.#keyOf(route.first));
    this.#arrivals = new RateLimit(core.settings.arrivalsPerSecondMax);
    this.#datagrams = new RateLimit(core.settings.datagramsPerSecondMax);
  }

  follow(route: PublishedRoute): void {
    this.route = route;
    for (const port of this.#udpPorts.values()) port.follow();
  }

  /** @param socket must be paused */
  accept(number: number, socket: Socket): void {
    const shared = this.#shared;
    const { core, connections } = shared;
    const { remoteAddress, remotePort = 0, localAddress } = socket;
    socket.on('error', () => {});
    // The client has already left.
    if (remoteAddress === undefined || localAddress === undefined) return void socket.destroy();
    const from = { address: plainAddress(remoteAddress), port: remotePort };
    const client = clientOf(from.address);
    const refusal = this.#admits(from.address) ? this.#refusalOf(client) : NOT_ALLOWED;
    if (refusal !== null) {
      this.#complaints.add(refusal);
      return cut(socket);
    }
    shared.count += 1;
    this.#count += 1;
    this.#ofClients.add(client);
    const asked = { address: plainAddress(localAddress), port: number };
    const connection = new PortConnection(core, this.#keyOf(number), socket, {
      ...(this.route.hasProxyProtocol ? { preface: proxyHeader('tcp', from, asked) } : {}),
      onFailure: (desc) => this.#complaints.add(desc),
      onClose: () => {
        shared.count -= 1;
        this.#count -= 1;
        this.#ofClients.remove(client);
        connections.delete(connection);
      },
    });
    socket.setTimeout(core.settings.publishedIdleMs, () => connection.destroy());
    connections.add(connection);
    connection.next();
  }

  /** Serves a socket that is bound to one address, so that replies come from the address that the client asked. */
  serve(number: number, address: string, socket: UdpSocket): void {
    const { flows } = this.#shared;
    const prefix = `${address} ${number} `;
    let isOpen = true;
    socket.once('close', () => {
      isOpen = false;
      flows.endAll(prefix);
    });
    const open = (name: string, client: string, from: RemoteInfo, now: number): KnownFlow => {
      const reply = (data: Buffer): void => {
        flow.activeAt = performance.now();
        if (isOpen) sendOrDrop(socket, data, from);
      };
      const flow = flows.add({ name, client, port: this.#udpPort(number), activeAt: now, reply });
      return flow;
    };
    socket.on('message', (data, from) => {
      const now = performance.now();
      const client = clientOf(from.address);
      const name = `${prefix}${from.address} ${from.port}`;
      const known = flows.use(name, now);
      const { access } = this.route;
      const isChecked = access === undefined || (known !== undefined && this.#admitted.get(known) === access);
      // Refused clients must not use up the limits of the others.
      if (!isChecked && !this.#admits(plainAddress(from.address))) return this.#complaints.add(NOT_ALLOWED);
      if (!this.#datagrams.admits(client, now)) return this.#complaints.add('Too many datagrams');
      if (known === undefined && !this.#arrivals.admits(client, now))
        return this.#complaints.add('Too many new flows');
      const flow = known ?? open(name, client, from, now);
      if (!isChecked) this.#admitted.set(flow, access);
      const sender = { address: plainAddress(from.address), port: from.port };
      const whole = this.route.hasProxyProtocol
        ? Buffer.concat([proxyHeader('udp', sender, { address, port: number }), data])
        : data;
      if (whole.length <= DATAGRAM_BYTES_MAX) flow.port.send(flow, whole, now);
    });
  }

  #admits(address: string): boolean {
    const { access } = this.route;
    return access === undefined || this.#shared.core.origins.admitsToPort(access, address);
  }

  #refusalOf(client: string): string | null {
    const { connectionsPerPortMax, publishedConnectionsMax } = this.#shared.core.settings;
    if (this.#ofClients.get(client) >= shareOf(connectionsPerPortMax))
      return 'Too many connections from one client';
    if (this.#count >= connectionsPerPortMax || this.#shared.count >= publishedConnectionsMax)
      return 'Too many connections';
    return this.#arrivals.admits(client, performance.now()) ? null : 'Too many new connections';
  }

  #udpPort(number: number): UdpPort {
    const port =
      this.#udpPorts.get(number) ?? new UdpPort(this.#shared.core, this.#keyOf(number), this.#complaints);
    this.#udpPorts.set(number, port);
    return port;
  }

  #keyOf(number: number): PublishedKey {
    return { tag: 'published', protocol: this.route.protocol, number };
  }
}
