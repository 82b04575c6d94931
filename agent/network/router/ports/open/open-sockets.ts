import { hash } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { OPEN_SOCKETS } from '../../../../../src/network/routing/ports/open-services.ts';
import type { PublishedName, PublishedSocket } from '../../control/succession.ts';
import type { RouterCore } from '../../router-core.ts';
import { NameServer } from './name-server.ts';
import { ServiceDatagrams } from './service-datagrams.ts';

const KEYS: readonly string[] = [OPEN_SOCKETS.datagrams, OPEN_SOCKETS.dnsOverUdp];
/** Above Linux's ephemeral range. */
const [PORT_MIN, PORT_COUNT] = [61_001, 4_000];
const RETRY_MS = 200;

/** The UDP sockets for open apps. See src/network/routing/ports/open-services.ts. */
export class OpenSockets {
  readonly nameServer: NameServer;
  readonly #core: RouterCore;
  readonly #onChange: () => void;
  /** `port` is null until the socket is bound. */
  readonly #sockets = new Map<string, { readonly socket: Socket; readonly port: number | null }>();
  #host: string | null = null;

  constructor(core: RouterCore, onChange: () => void) {
    this.nameServer = new NameServer(core);
    this.#core = core;
    this.#onChange = onChange;
  }

  get ports(): readonly (readonly [string, number])[] {
    return [...this.#sockets].flatMap(([key, { port }]) => (port === null ? [] : [[key, port] as const]));
  }

  /** A successor gets these like the sockets of published ports. */
  get sockets(): readonly (readonly [PublishedName, PublishedSocket])[] {
    const bound = [...this.#sockets].filter(([, { port }]) => port !== null);
    return bound.map(([key, { socket }]) => [{ key, address: this.#host ?? '' }, socket]);
  }

  /** Serves a socket of the previous router. False if it belongs to a published port. */
  adopt({ key, address }: PublishedName, socket: PublishedSocket): boolean {
    if (!KEYS.includes(key)) return false;
    this.#host = address;
    this.#serve(key, socket as Socket);
    return true;
  }

  /** @param host null closes the sockets */
  follow(host: string | null): void {
    if (host !== this.#host) {
      for (const { socket } of this.#sockets.values()) socket.close();
      this.#sockets.clear();
      this.#host = host;
    }
    for (const key of KEYS) if (host !== null && !this.#sockets.has(key)) this.#bind(key, host);
  }

  /** A restarted router must get the same port, because the kernel keeps sending a busy flow there. */
  #bind(key: string, host: string): void {
    const socket = createSocket('udp4');
    this.#sockets.set(key, { socket, port: null });
    let offset = hash('sha256', `${this.#core.routes.table?.self} ${key}`, 'buffer').readUInt16BE(0);
    const tryNext = (): void => {
      offset += 1;
      if (this.#sockets.get(key)?.socket === socket) socket.bind(PORT_MIN + (offset % PORT_COUNT), host);
    };
    socket.on('error', () => setTimeout(tryNext, RETRY_MS).unref());
    socket.once('listening', () => {
      this.#serve(key, socket.removeAllListeners('error'));
      this.#onChange();
    });
    tryNext();
  }

  #serve(key: string, socket: Socket): void {
    // An error concerns one datagram.
    socket.on('error', () => {});
    this.#sockets.set(key, { socket, port: socket.address().port });
    if (key === OPEN_SOCKETS.dnsOverUdp) this.nameServer.serve(socket);
    else new ServiceDatagrams(this.#core, socket).serve();
  }
}
