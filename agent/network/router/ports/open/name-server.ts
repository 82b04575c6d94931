import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { connect, isIPv6, type Socket } from 'node:net';
import type { Place } from '../../../../../src/place.ts';
import { answerQuery, isQuery, refuseQuery } from '../../../../../src/network/routing/ports/service-dns.ts';
import { Counter } from '../../../../lib/counter.ts';
import type { RouterCore } from '../../router-core.ts';
import { sendOrDrop } from '../published/carrier.ts';

/** Docker waits 4 s for each of its name servers. */
const ANSWER_MS_MAX = 4_000;
/** Open connections and forwarded queries of one dyno. */
const PENDING_MAX = 100;

/** Sends a query, and returns a function that closes its socket. */
type Ask = (server: Place, query: Buffer, done: (response: Buffer | null) => void) => () => void;

/**
 * Answers Docker's DNS server with the service names of the dyno that asks. It refuses other names, and Docker then asks
 * the host's name servers from the dyno's own network. It forwards only to a name server that dynos cannot reach.
 */
export class NameServer {
  readonly #core: RouterCore;
  readonly #pending = new Counter<string>();

  constructor(core: RouterCore) {
    this.#core = core;
  }

  serve(socket: UdpSocket): void {
    socket.on('message', (query, from) => {
      if (!isQuery(query)) return;
      void this.#respond(from.address, query, askOverUdp).then((response) =>
        sendOrDrop(socket, response, from),
      );
    });
  }

  /** Docker opens a connection for each query. */
  accept(socket: Socket): void {
    const { remoteAddress: client = '' } = socket;
    socket.on('error', () => {});
    if (this.#pending.get(client) >= PENDING_MAX) return void socket.destroy();
    this.#pending.add(client);
    const timer = setTimeout(() => socket.destroy(), ANSWER_MS_MAX);
    socket.once('close', () => {
      clearTimeout(timer);
      this.#pending.remove(client);
    });
    onFirstMessage(socket, (query) => {
      void this.#respond(client, query, askOverTcp).then((response) => socket.end(withLength(response)));
    });
  }

  async #respond(client: string, query: Buffer, ask: Ask): Promise<Buffer> {
    const { clients = {}, nameServer = null } = this.#core.routes.table?.open ?? {};
    const names = clients[client]?.names;
    if (names === undefined) return refuseQuery(query);
    const answer = answerQuery(query, names);
    if (answer !== null) return answer;
    if (nameServer === null || this.#pending.get(client) >= PENDING_MAX) return refuseQuery(query);
    this.#pending.add(client);
    const { promise, resolve } = Promise.withResolvers<Buffer | null>();
    const timer = setTimeout(resolve, ANSWER_MS_MAX, null);
    const close = ask(nameServer, query, resolve);
    const response = await promise;
    close();
    clearTimeout(timer);
    this.#pending.remove(client);
    return response ?? refuseQuery(query);
  }
}

const askOverUdp: Ask = ({ host, port }, query, done) => {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
  socket.on('error', () => done(null)).once('message', done);
  socket.once('connect', () => socket.send(query)).connect(port, host);
  return () => void socket.close();
};

const askOverTcp: Ask = (server, query, done) => {
  const socket = connect(server).on('error', () => done(null));
  socket.write(withLength(query));
  onFirstMessage(socket, done);
  return () => void socket.destroy();
};

/** Over TCP, two bytes of length precede each message. */
function withLength(message: Buffer): Buffer {
  return Buffer.concat([Buffer.of(message.length >> 8, message.length & 0xff), message]);
}

function onFirstMessage(socket: Socket, handle: (message: Buffer) => void): void {
  let read = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    read = Buffer.concat([read, chunk]);
    const end = read.length < 2 ? Infinity : 2 + read.readUInt16BE(0);
    if (read.length < end) return;
    socket.off('data', onData);
    handle(read.subarray(2, end));
  };
  socket.on('data', onData).resume();
}
