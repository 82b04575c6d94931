import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, isIPv6, type AddressInfo, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { rangesOverlap } from '../../../../../src/dynos/networks/address-ranges.ts';
import { RELAY } from '../../../../../src/dynos/networks/plan-resolver.ts';
import { Counter } from '../../../../lib/counter.ts';
import type { DynoNetwork } from './network.ts';

const DNS_PORT = 53;
const ANSWER_MS_MAX = 5_000;
/** Open connections and queries of one container. */
const PENDING_MAX = 100;

/** Passes containers' queries on to a name server that only the host can reach, such as systemd-resolved. */
export class NameRelay implements Disposable {
  /** The address of that server. */
  server = '';
  readonly #network: DynoNetwork;
  readonly #udp: UdpSocket = createSocket('udp4');
  readonly #tcp = createServer({ allowHalfOpen: true }, (socket) => this.#connect(socket));
  readonly #pending = new Counter<string>();
  #isClosed = false;

  private constructor(network: DynoNetwork) {
    this.#network = network;
    this.#udp.on('message', (query, from) => this.#ask(query, from));
    for (const each of [this.#udp, this.#tcp]) each.unref().on('error', () => {});
  }

  static async open(network: DynoNetwork): Promise<NameRelay> {
    const relay = new NameRelay(network);
    try {
      await once(relay.#udp.bind(0, network.gateway), 'listening');
      await once(relay.#tcp.listen(0, network.gateway), 'listening');
      return relay;
    } catch (error) {
      relay[Symbol.dispose]();
      throw error;
    }
  }

  /** The firewall rules that lead from `RELAY` to here. */
  get rules(): readonly string[] {
    const ports = { udp: this.#udp.address().port, tcp: (this.#tcp.address() as AddressInfo).port };
    return Object.entries(ports).map(
      ([protocol, port]) =>
        `-d ${RELAY} -p ${protocol} --dport ${DNS_PORT} -j DNAT --to-destination ${this.#network.gateway}:${port}`,
    );
  }

  [Symbol.dispose](): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#udp.close();
    this.#tcp.close();
  }

  /** A neighbour on the host's link can also send packets to the gateway's address. */
  #admits(client: string): boolean {
    const isContainer = this.#network.subnets.some((subnet) => rangesOverlap(subnet, client));
    return isContainer && this.#pending.get(client) < PENDING_MAX;
  }

  #ask(query: Buffer, { address, port }: RemoteInfo): void {
    if (!this.#admits(address)) return;
    this.#pending.add(address);
    const socket = createSocket(isIPv6(this.server) ? 'udp6' : 'udp4').unref();
    const { promise, resolve } = Promise.withResolvers<Buffer | null>();
    const timer = setTimeout(resolve, ANSWER_MS_MAX, null).unref();
    socket.on('error', () => resolve(null)).once('message', resolve);
    socket.once('connect', () => socket.send(query)).connect(DNS_PORT, this.server);
    void promise.then((response) => {
      clearTimeout(timer);
      socket.close();
      this.#pending.remove(address);
      if (response !== null && !this.#isClosed) this.#udp.send(response, port, address, () => {});
    });
  }

  #connect(socket: Socket): void {
    const { remoteAddress: client = '' } = socket;
    if (!this.#admits(client)) return void socket.destroy();
    this.#pending.add(client);
    socket.once('close', () => this.#pending.remove(client));
    socket.unref().setTimeout(ANSWER_MS_MAX, () => socket.destroy());
    const upstream = connect({ host: this.server, port: DNS_PORT, allowHalfOpen: true }).unref();
    pipeline(socket, upstream, socket, () => {});
  }
}
