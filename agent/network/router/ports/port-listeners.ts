/*
 * Internal ports let dynos reach a process type over TCP, on whichever peer it runs.
 *
 * The path of a connection (bare file names are in this folder):
 *
 * 1. A `port.set` op gives a process type a port number (src/ledger/internal-ports/decide-port.ts). All
 *    commands that open a port go to one home peer. If both sides of a partition assign the same number,
 *    every peer resolves the conflict the same way (src/ledger/internal-ports/port-numbers.ts). That module
 *    also remembers a type's last number for when it is reopened.
 * 2. The type's dynos start a new generation (src/ledger/apps/generation.ts), receive $PORT and appear in
 *    every peer's route table (src/peer/routes/route-targets.ts).
 * 3. Config vars use the hostname `kith.internal`. src/lib/names/internal-host.ts replaces it with this peer's address
 *    in the environment of dynos and builds.
 * 4. This file opens a listener for each port on that address (`Runtime.internalHost`: the peer's loopback
 *    address or the Docker bridge gateway) and reports them to the agent. agent/peer/keep-internal-ports.ts
 *    has the runtime allow dynos to reach only those ports (agent/dynos/runtimes/docker/networks/port-gate.ts).
 * 5. port-connection.ts gets a dyno from src/network/routing/ports/decide-internal-port.ts, or waits for one. A dyno that
 *    refuses the connection is ejected for HTTP too. One that its router rejects for this port is avoided
 *    only here (port-routes.ts).
 * 6. ask-for-port.ts requests a remote dyno from its router, over the same links as HTTP requests. There,
 *    far-port.ts connects only if its own table lists the dyno as up for that port.
 * 7. agent/lib/splice.ts joins the sockets, and forwards backpressure, half-closes and resets.
 * 8. port-complaints.ts writes failures to the app's log, suppressing repeats.
 *
 * Service names (src/peer/routes/group-routes.ts) and published ports (published/published-ports.ts) share steps 5 to 8.
 */
import type { Server, Socket } from 'node:net';
import { plainAddress } from '../../../../src/network/routing/client-of.ts';
import { parsePortKey, writePortKey, type PortKey } from '../../../../src/network/routing/ports/port-key.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import type { PortReport } from '../../../../src/interfaces/router.ts';
import { PortComplaints } from './port-complaints.ts';
import { PortConnection } from './port-connection.ts';
import { PortListener } from './port-listener.ts';
import type { Roster } from '../io/roster.ts';
import type { Connection, RouterCore } from '../router-core.ts';
import { cut } from '../../../lib/splice.ts';
import type { NamedListener, PortListenerName } from '../control/succession.ts';
import {
  isForAnyPort,
  OPEN_SOCKETS,
  openPortKey,
} from '../../../../src/network/routing/ports/open-services.ts';
import { dialledPort } from './open/dialled-port.ts';
import { OpenSockets } from './open/open-sockets.ts';

/** Keeps one listener for each internal port in the route table, on the address that local dynos can reach. */
export class PortListeners {
  readonly openSockets: OpenSockets;
  readonly #core: RouterCore;
  readonly #connections: Roster<Connection>;
  readonly #onReport: (report: PortReport) => void;
  /** By `writePortKey`. */
  readonly #listeners = new Map<string, { readonly key: PortKey; readonly listener: PortListener }>();
  /** Open connections across all ports. */
  #count = 0;
  #host: string | null = null;
  #isClosed = false;

  /** @param onReport called whenever a listener's status changes */
  constructor(core: RouterCore, connections: Roster<Connection>, onReport: (report: PortReport) => void) {
    this.openSockets = new OpenSockets(core, () => onReport(this.report));
    this.#core = core;
    this.#connections = connections;
    this.#onReport = onReport;
  }

  get report(): PortReport {
    const all = [...this.#listeners.values()];
    const ports = all.flatMap(({ key, listener }) =>
      key.tag === 'internal' ? [[key.number, listener] as const] : [],
    );
    const services = all.flatMap(({ key, listener }) =>
      key.tag === 'service' && listener.isListening ? [[key.name, listener.port] as const] : [],
    );
    services.push(...this.openSockets.ports);
    return {
      listening: ports.flatMap(([number, { isListening }]) => (isListening ? [number] : [])),
      failed: ports.flatMap(([number, { failure }]) =>
        failure === null ? [] : [{ number, reason: failure }],
      ),
      ...(services.length === 0 ? {} : { services: Object.fromEntries(services) }),
    };
  }

  get listeners(): readonly NamedListener[] {
    const host = this.#host ?? '';
    return [...this.#listeners].map(([text, { key, listener }]) => [
      { host, number: key.tag === 'internal' ? key.number : text },
      listener.server,
    ]);
  }

  /** Accepts connections on a socket of the previous router. */
  adopt({ host, number }: PortListenerName, inherited: Server): void {
    this.#host = host;
    this.#open(host, parsePortKey(String(number)), inherited);
  }

  /** Opens and closes listeners to match the table. */
  follow({ internalHost = null, ports = {}, services = {}, open }: Partial<RouteTable>): void {
    if (this.#isClosed) return;
    const keys = new Set(internalHost === null ? [] : [...Object.keys(ports), ...Object.keys(services)]);
    if (open !== undefined) keys.add(OPEN_SOCKETS.dnsOverTcp);
    this.openSockets.follow(open === undefined ? null : internalHost);
    const isElsewhere = internalHost !== this.#host;
    this.#host = internalHost;
    const leaving = this.#listeners
      .keys()
      .filter((key) => isElsewhere || !keys.has(key))
      .toArray();
    this.#drop(leaving);
    for (const key of keys) if (internalHost !== null) this.#open(internalHost, parsePortKey(key));
  }

  /** Stops accepting connections. Existing ones stay open. */
  close(): void {
    this.#isClosed = true;
    this.openSockets.follow(null);
    this.#drop(this.#listeners.keys().toArray());
  }

  #open(host: string, key: PortKey, inherited?: Server): void {
    if (this.#listeners.has(writePortKey(key))) return;
    const { connectionsPerPortMax, portRetryMs } = this.#core.settings;
    const complaints = new PortComplaints(this.#core, key);
    const listener = new PortListener(
      {
        host,
        number: key.tag === 'internal' ? key.number : 0,
        connectionsMax: connectionsPerPortMax,
        retryMs: portRetryMs,
        onConnection: (socket) => this.#accept(key, socket, complaints),
        onDrop: () => complaints.add(TOO_MANY),
        onChange: () => this.#onReport(this.report),
      },
      inherited,
    );
    this.#listeners.set(writePortKey(key), { key, listener });
  }

  #drop(keys: readonly string[]): void {
    for (const key of keys) {
      this.#listeners.get(key)?.listener.close();
      this.#listeners.delete(key);
    }
    if (keys.length > 0) this.#onReport(this.report);
  }

  #accept(key: PortKey, socket: Socket, complaints: PortComplaints): void {
    // A neighbour on the host's link can send packets to the address of the containers' gateway.
    if (this.#core.origins.isStranger(plainAddress(socket.remoteAddress ?? '')))
      return cut(socket.on('error', () => {}));
    if (writePortKey(key) === OPEN_SOCKETS.dnsOverTcp) return this.openSockets.nameServer.accept(socket);
    if (!isForAnyPort(key)) return this.#connect(key, socket, complaints);
    const port = dialledPort(socket);
    if (port !== null) return this.#connect(openPortKey(key.name, 'tcp', port), socket, complaints);
    complaints.add('Port not known');
    cut(socket.on('error', () => {}));
  }

  #connect(key: PortKey, socket: Socket, complaints: PortComplaints): void {
    const fence = this.#core.ports.fenceAt(key, plainAddress(socket.remoteAddress ?? ''));
    if (fence === 'closed') {
      complaints.add('Client is an isolated copy', key);
      return cut(socket.on('error', () => {}));
    }
    const isAdmitted = this.#core.ports.admits(key, socket.remoteAddress);
    if (!isAdmitted || this.#count >= this.#core.settings.portConnectionsMax) {
      complaints.add(isAdmitted ? TOO_MANY : 'Client is not in the group', key);
      socket.on('error', () => {});
      return cut(socket);
    }
    this.#count += 1;
    const connection = new PortConnection(this.#core, key, socket, {
      ...(fence !== 'open' && { logins: fence }),
      onFailure: (desc) => complaints.add(desc, key),
      onClose: () => {
        this.#count -= 1;
        this.#connections.delete(connection);
      },
    });
    this.#connections.add(connection);
    connection.next();
  }
}

const TOO_MANY = 'Too many connections';
