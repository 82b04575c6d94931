import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import type { ClientTls } from './client-tls.ts';
import type { Timed } from '../io/deadlines.ts';
import { isPreface } from '../http2/client-session.ts';
import type { Connection, RouterCore } from '../router-core.ts';
import { ignore, keep, type Receiver, type Wire } from '../io/wire.ts';
import { TLS_HANDSHAKE } from '../../../../src/network/routing/sni-routing/asked-name.ts';

/**
 * Manages a client connection until its first request can be read. Detects TLS from the first byte, then runs the
 * handshake. Both steps have a timeout, and concurrent handshakes are limited.
 */
export class Opening implements Timed, Connection, Receiver {
  dueAt: number;
  slot = 0;
  connectionSlot = 0;
  readonly #wire: Wire;
  readonly #core: RouterCore;
  readonly #tls: ClientTls;
  readonly #onOpen: (opened: Wire | Duplex | null, isHttp2: boolean) => void;
  #secure: TLSSocket | null = null;
  #isDone = false;
  #stopWaiting: () => void = () => {};

  /** @param onOpen called once with `wire` for plain HTTP/1, otherwise with a stream, or with null after a failure */
  constructor(
    wire: Wire,
    core: RouterCore,
    tls: ClientTls,
    onOpen: (opened: Wire | Duplex | null, isHttp2: boolean) => void,
  ) {
    this.#wire = wire;
    this.#core = core;
    this.#tls = tls;
    this.#onOpen = onOpen;
    this.dueAt = performance.now() + core.settings.headMs;
    core.deadlines.add(this);
    wire.attach(this);
  }

  get isIdle(): boolean {
    return this.#secure === null;
  }

  destroy(): void {
    this.#onGone();
  }

  onDue(): void {
    this.#onGone();
  }

  onEnd(): void {
    this.#onGone();
  }

  onClose(): void {
    this.#onGone();
  }

  onDrain(): void {
    // Nothing has been written.
  }

  onData(data: Buffer): void {
    const wire = this.#wire;
    if (data[0] !== TLS_HANDSHAKE && !isPreface(data)) {
      this.#finish(wire, false);
      // `onOpen` has attached the next receiver.
      return wire.receiver?.onData(data);
    }
    wire.release().pause().once('close', this.#onGone).unshift(keep(data));
    // On a booting host, the router starts listening before it has certificates.
    if (data[0] === TLS_HANDSHAKE) this.#stopWaiting = this.#tls.whenReady(() => this.#shakeHands());
    else this.#finish(wire.socket, true);
  }

  #shakeHands(): void {
    const { settings, handshakes } = this.#core;
    // At the limit, evict the oldest handshake. A legitimate one finishes long before it becomes the oldest.
    const [oldest] = handshakes;
    if (handshakes.size >= settings.handshakesMax) oldest?.destroy();
    handshakes.add(this);
    this.dueAt = performance.now() + settings.handshakeMs;
    const secure = this.#tls.wrap(this.#wire.socket);
    this.#secure = secure;
    // A failed handshake is handled on `close`. Anyone can cause one, so it is not logged.
    secure.on('error', ignore);
    secure.once('close', this.#onGone);
    // No data is emitted during the handshake, so resume to notice immediately if the client disconnects.
    secure.once('end', this.#onGone);
    secure.resume();
    secure.once('secure', () => {
      secure.pause();
      this.#finish(secure, secure.alpnProtocol === 'h2');
    });
  }

  readonly #onGone = (): void => {
    if (this.#isDone) return;
    this.#finish(null, false);
    this.#secure?.destroy();
    this.#wire.destroy();
  };

  #finish(opened: Wire | Duplex | null, isHttp2: boolean): void {
    this.#isDone = true;
    this.#stopWaiting();
    this.#core.deadlines.delete(this);
    this.#core.handshakes.delete(this);
    if (this.#wire.receiver === null) this.#wire.socket.off('close', this.#onGone);
    this.#secure?.off('close', this.#onGone).off('end', this.#onGone);
    this.#onOpen(opened, isHttp2);
  }
}
