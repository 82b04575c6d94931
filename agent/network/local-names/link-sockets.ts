import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { messageOf } from '../../../src/errors.ts';
import { MDNS_PORT } from '../../../src/network/local-names/messages.ts';
import type { Datagram } from '../../../src/network/local-names/responder-state.ts';
import { isOn } from '../../../src/peer/local-wish.ts';
import type { Place } from '../../../src/place.ts';
import type { OpenLink } from './links.ts';

const GROUP_4 = '224.0.0.251';
const GROUP_6 = 'ff02::fb';
/** RFC 6762, section 11. */
const HOPS = 255;

/**
 * The multicast DNS sockets of one interface. They are bound to the groups' addresses, so they never take a unicast
 * packet away from Avahi, which shares the port.
 */
export class LinkSockets {
  /** Why a socket could not be opened. Null if all are open. */
  failure: string | null = null;
  readonly #link: OpenLink;
  readonly #onPacket: (bytes: Buffer, from: Place) => void;
  readonly #sockets = new Map<string, Socket>();
  readonly #sending = new Set<Promise<void>>();
  #isClosed = false;

  constructor(link: OpenLink, onPacket: (bytes: Buffer, from: Place) => void) {
    this.#link = link;
    this.#onPacket = onPacket;
  }

  get isOpen(): boolean {
    return this.#sockets.size > 0;
  }

  /** Opens the sockets that are missing. Never rejects. */
  async open(): Promise<void> {
    const { name, ipv4, scope } = this.#link;
    this.failure = null;
    const failures = await Promise.all([
      ipv4 === null ? null : this.#open(GROUP_4, GROUP_4, ipv4),
      scope === null ? null : this.#open(GROUP_6, `${GROUP_6}%${name}`, `::%${name}`),
    ]);
    this.failure = failures.find((failure) => failure !== null) ?? null;
  }

  /** A packet that cannot be sent counts as lost. */
  send({ bytes, to }: Datagram): void {
    for (const [group, socket] of this.#sockets) {
      if (to !== undefined && to.host.includes(':') !== (group === GROUP_6)) continue;
      const sent = new Promise<void>((resolve) =>
        socket.send(bytes, to?.port ?? MDNS_PORT, to?.host ?? group, () => resolve()),
      );
      this.#sending.add(sent);
      void sent.then(() => this.#sending.delete(sent));
    }
  }

  /** Lets the last packets leave first. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const sockets = [...this.#sockets.values()];
    this.#sockets.clear();
    await Promise.race([Promise.all(this.#sending), once(AbortSignal.timeout(500), 'abort')]);
    for (const socket of sockets) socket.close();
  }

  async #open(group: string, address: string, via: string): Promise<string | null> {
    if (this.#sockets.has(group)) return null;
    const socket = createSocket({ type: group === GROUP_4 ? 'udp4' : 'udp6', reuseAddr: true });
    try {
      await once(socket.bind(MDNS_PORT, address), 'listening');
      socket.addMembership(group, via);
      socket.setMulticastInterface(via);
      socket.setMulticastTTL(HOPS);
      socket.setTTL(HOPS);
    } catch (error) {
      socket.close();
      return messageOf(error);
    }
    socket.on('error', () => {});
    socket.on('message', (bytes, { address: host, port }) => {
      // An IPv4 socket hears the group on all interfaces, and Node does not say on which.
      if (!this.#isClosed && (group === GROUP_6 || isOn(this.#link, host)))
        this.#onPacket(bytes, { host, port });
    });
    if (this.#isClosed) socket.close();
    else this.#sockets.set(group, socket);
    return null;
  }
}
