import { createSocket, Socket as UdpSocket } from 'node:dgram';
import { createServer, isIPv6, type AddressInfo } from 'node:net';
import type { PublishedSocket } from '../../control/succession.ts';
import { BACKLOG } from '../../io/listen.ts';
import type { RangeTraffic } from './range-traffic.ts';

/** One attempt to listen on one port of one address. */
export class Binding {
  readonly socket: PublishedSocket;
  isOpen = false;
  /** The system's error code. The socket is then closed. */
  failure: string | null = null;
  readonly settled: Promise<void>;

  /** @param at the port to listen on, or a socket of the previous router */
  constructor(traffic: RangeTraffic, number: number, address: string, at: number | PublishedSocket) {
    const [port, inherited] = typeof at === 'number' ? [at, undefined] : [0, at];
    const { promise, resolve } = Promise.withResolvers<void>();
    this.settled = promise;
    if (traffic.route.protocol === 'tcp') {
      const options = { allowHalfOpen: true, noDelay: true, pauseOnConnect: true };
      const server = createServer(options, (socket) => traffic.accept(number, socket));
      this.socket = server.listen(inherited ?? { host: address, port }, BACKLOG);
    } else {
      const socket =
        inherited instanceof UdpSocket ? inherited : createSocket(isIPv6(address) ? 'udp6' : 'udp4');
      traffic.serve(number, address, socket);
      this.socket = socket === inherited ? socket : socket.bind(port, address);
    }
    const onOpen = (): void => {
      this.isOpen = true;
      resolve();
    };
    if (inherited === undefined) this.socket.once('listening', onOpen);
    else onOpen();
    this.socket.once('close', resolve);
    this.socket.on('error', (error: NodeJS.ErrnoException) => {
      // Once open, an error affects only one client.
      if (this.isOpen) return;
      this.socket.close();
      this.failure = error.code ?? error.message;
      resolve();
    });
  }

  /** Valid while open. */
  get port(): number {
    return (this.socket.address() as AddressInfo).port;
  }

  /** TCP connections stay open. */
  close(failure = 'closed'): void {
    if (this.failure === null) this.socket.close();
    this.isOpen = false;
    this.failure ??= failure;
  }
}
