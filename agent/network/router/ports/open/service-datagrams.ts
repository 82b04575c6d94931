import type { RemoteInfo, Socket } from 'node:dgram';
import type { Place } from '../../../../../src/place.ts';
import { openPortKey } from '../../../../../src/network/routing/ports/open-services.ts';
import type { ServiceKey } from '../../../../../src/network/routing/ports/port-key.ts';
import { RateLimit } from '../../../../../src/network/routing/published/rate-limit.ts';
import { Counter } from '../../../../lib/counter.ts';
import type { RouterCore } from '../../router-core.ts';
import { PortComplaints } from '../port-complaints.ts';
import { sendOrDrop } from '../published/carrier.ts';
import { FlowTable, type KnownFlow } from '../published/flow-table.ts';
import { UdpPort } from '../published/udp-port.ts';
import { FlowFinder } from './flow-finder.ts';

/** The kernel forgets a silent flow after 30 s. The client's port may then stand for another destination. */
const TRUSTED_MS = 10_000;
/** Datagrams of one client that wait for the destination of their flow. */
const WAITING_MAX = 256;

type Destination = { readonly key: ServiceKey; readonly flow: KnownFlow };

/** Passes the UDP flows of local dynos to the services that they were sent to. */
export class ServiceDatagrams {
  readonly #core: RouterCore;
  readonly #socket: Socket;
  readonly #finder = new FlowFinder();
  readonly #flows: FlowTable;
  readonly #lookups: RateLimit;
  /** Both by the client's address and port. */
  readonly #destinations = new Map<string, Destination>();
  readonly #waiting = new Map<string, Buffer[]>();
  readonly #waitingOf = new Counter<string>();
  /** Both by the name of a key. */
  readonly #ports = new Map<string, UdpPort>();
  readonly #flowsOf = new Counter<string>();

  constructor(core: RouterCore, socket: Socket) {
    this.#core = core;
    this.#socket = socket;
    this.#flows = new FlowTable(core.settings);
    this.#lookups = new RateLimit(core.settings.arrivalsPerSecondMax);
  }

  /** Serves the socket until it closes. */
  serve(): void {
    const [core, socket] = [this.#core, this.#socket];
    const stopWatching = core.routes.watch(() => {
      for (const port of this.#ports.values()) port.follow();
    });
    socket.on('message', (data, from) => this.#onDatagram(data, from));
    socket.once('close', () => {
      stopWatching();
      this.#finder.close();
      this.#flows.endAll('');
    });
  }

  #onDatagram(data: Buffer, from: RemoteInfo): void {
    const [name, now] = [nameOf(from), performance.now()];
    const [known, waiting] = [this.#destinations.get(name), this.#waiting.get(name)];
    const isTrusted = known !== undefined && now - known.flow.activeAt < TRUSTED_MS;
    if (waiting === undefined && isTrusted && this.#core.ports.admits(known.key, from.address))
      return this.#flows.use(name, now)?.port.send(known.flow, data, now);
    const { open } = this.#core.routes.table ?? {};
    if (open?.clients[from.address] === undefined || this.#waitingOf.get(from.address) >= WAITING_MAX) return;
    if (waiting === undefined && !this.#lookups.admits(from.address, now)) return;
    this.#waitingOf.add(from.address);
    if (waiting !== undefined) return void waiting.push(data);
    this.#waiting.set(name, [data]);
    void this.#finder
      .find(open.flowLookups, placeOf(this.#socket.address()), placeOf(from))
      .then((place) => this.#onFound(from, place));
  }

  #onFound(from: RemoteInfo, place: Place | null): void {
    const flow = place === null ? null : this.#flowTo(place, from);
    for (const data of this.#waiting.get(nameOf(from)) ?? []) {
      this.#waitingOf.remove(from.address);
      flow?.port.send(flow, data, performance.now());
    }
    this.#waiting.delete(nameOf(from));
  }

  #flowTo({ host, port }: Place, from: RemoteInfo): KnownFlow | null {
    const route = this.#core.routes.table?.open?.clients[from.address]?.routes[host];
    if (route === undefined) return null;
    const [name, key] = [nameOf(from), openPortKey(route, 'udp', port)];
    const known = this.#destinations.get(name);
    if (known?.key.name === key.name) return this.#flows.use(name, performance.now()) ?? null;
    if (known !== undefined) this.#flows.endAll(name);
    return this.#open(key, from);
  }

  #open(key: ServiceKey, from: RemoteInfo): KnownFlow {
    const [core, name] = [this.#core, nameOf(from)];
    const port = this.#ports.get(key.name) ?? new UdpPort(core, key, new PortComplaints(core, key));
    this.#ports.set(key.name, port);
    this.#flowsOf.add(key.name);
    const end = (): void => {
      port.end(flow);
      this.#destinations.delete(name);
      this.#flowsOf.remove(key.name);
      if (this.#flowsOf.get(key.name) === 0) this.#ports.delete(key.name);
    };
    const reply = (data: Buffer): void => {
      // The client may have left the network, or its address may now be another app's.
      if (!core.ports.admits(key, from.address)) return;
      flow.activeAt = performance.now();
      sendOrDrop(this.#socket, data, from);
    };
    const fields = { name, client: from.address, activeAt: performance.now(), reply };
    const flow = this.#flows.add({ ...fields, port: { send: port.send.bind(port), end } });
    this.#destinations.set(name, { key, flow });
    return flow;
  }
}

/** The last space keeps one name from being the start of another. */
function nameOf({ address, port }: RemoteInfo): string {
  return `${address} ${port} `;
}

function placeOf({ address, port }: Pick<RemoteInfo, 'address' | 'port'>): Place {
  return { host: address, port };
}
