import {
  constants,
  performServerHandshake,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { shareOf } from '../../../../src/network/routing/client-of.ts';
import type { Caller } from '../../../../src/network/routing/client-story.ts';
import { authorityOf } from '../../../../src/network/routing/http2/to-http1.ts';
import { hostName, matchHostname } from '../../../../src/network/routing/match-hostname.ts';
import { closeWhenReset } from '../../../lib/close-when-reset.ts';
import type { Timed } from '../io/deadlines.ts';
import { ignore } from '../io/wire.ts';
import type { Connection, RouterCore } from '../router-core.ts';
import { AssetQueue, isAsset } from './asset-queue.ts';
import { ClientBridge } from './client-bridge.ts';
import { CLIENT_OPTIONS, CONNECTION_WINDOW_BYTES, RESETS } from './limits.ts';
import { UploadWindow } from './upload-window.ts';

const PREFACE = 'PRI * HTTP/2.0';

/** Whether a cleartext connection starts with HTTP/2, as gRPC clients do (RFC 9113 3.3). */
export function isPreface(first: Buffer): boolean {
  return first[1] === PREFACE.charCodeAt(1) && first.toString('latin1', 0, PREFACE.length) === PREFACE;
}

/** A client's HTTP/2 connection. Passes each stream to `serve` as if it were a new HTTP/1.1 connection. */
export class ClientSession implements Connection, Timed {
  readonly #core: RouterCore;
  readonly #socket: Socket;
  readonly #caller: Caller;
  readonly #serve: (bridge: ClientBridge) => void;
  readonly #session: ServerHttp2Session;
  readonly #assets = new AssetQueue();
  readonly #window: UploadWindow;
  #streams = 0;
  #idleUntil: number;
  #hasSentGoaway = false;
  #resetsLeft: number = RESETS.burst;
  #lastResetAt = 0;

  constructor(core: RouterCore, socket: Socket, caller: Caller, serve: (bridge: ClientBridge) => void) {
    this.#core = core;
    this.#socket = socket;
    this.#caller = caller;
    this.#serve = serve;
    this.#idleUntil = performance.now() + core.settings.headMs;
    // Only `tls.Server` clears this flag after a handshake, and the session would wait for it.
    Reflect.set(socket, 'secureConnecting', false);
    this.#session = performServerHandshake(socket, CLIENT_OPTIONS);
    this.#session.on('error', ignore).setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    this.#window = new UploadWindow(this.#session, socket);
    this.#session.on(
      'stream',
      (stream: ServerHttp2Stream, _headers: unknown, _flags: number, fields: string[]) =>
        this.#onStream(stream, fields),
    );
    core.deadlines.add(this);
    closeWhenReset(socket);
    socket.once('end', () => socket.destroy());
    socket.once('close', () => core.deadlines.delete(this));
  }

  get isIdle(): boolean {
    return this.#streams === 0;
  }

  /** Requests have their own timeouts. Pings and unfinished heads do not keep a connection open. */
  get dueAt(): number {
    if (this.#core.isClosing && !this.#hasSentGoaway) return 0;
    return this.isIdle ? this.#idleUntil : Infinity;
  }

  onDue(): void {
    if (this.#hasSentGoaway) this.#socket.destroy();
    else this.destroy();
  }

  /** Sends GOAWAY. Open requests finish, and the client sends later ones on a new connection. */
  destroy(): void {
    if (this.#hasSentGoaway) return;
    this.#hasSentGoaway = true;
    this.#restartIdle();
    this.#session.close();
  }

  #onStream(stream: ServerHttp2Stream, fields: readonly string[]): void {
    const { callers, proxies, settings } = this.#core;
    const { client, address } = this.#caller;
    stream.on('error', ignore);
    if (stream.closed) {
      stream.destroy();
      return this.#countReset();
    }
    // A stream costs as much as a connection, so it counts as one.
    if (callers.get(client) > shareOf(settings.clientConnectionsMax) && !proxies.includes(address))
      return stream.close(constants.NGHTTP2_REFUSED_STREAM);
    if (this.#isMisdirected(authorityOf(fields)))
      return stream.respond({ ':status': 421 }, { endStream: true });
    callers.add(client);
    this.#streams += 1;
    const bridge = new ClientBridge(stream, fields, this.#window);
    bridge.on('close', () => {
      callers.remove(client);
      this.#streams -= 1;
      this.#restartIdle();
      if (bridge.isAbandoned) this.#countReset();
    });
    if (isAsset(fields)) this.#assets.add(bridge, () => this.#serve(bridge));
    else this.#serve(bridge);
  }

  /**
   * Browsers reuse a connection for all names that its certificate covers. A name that is not ours may belong to
   * another server behind the same address, and 421 makes the browser connect again (RFC 9113 9.1.1).
   */
  #isMisdirected(authority: string): boolean {
    const { table } = this.#core.routes;
    const name = this.#socket instanceof TLSSocket ? this.#socket.servername : null;
    if (table === null || typeof name !== 'string' || hostName(name) === hostName(authority)) return false;
    return matchHostname(table, authority) === null;
  }

  #restartIdle(): void {
    const { lingerMs, keepAliveMs } = this.#core.settings;
    this.#idleUntil = performance.now() + (this.#hasSentGoaway ? lingerMs : keepAliveMs);
  }

  #countReset(): void {
    const now = performance.now();
    const earned = ((now - this.#lastResetAt) / 1000) * RESETS.perSecond;
    this.#resetsLeft = Math.min(RESETS.burst, this.#resetsLeft + earned) - 1;
    this.#lastResetAt = now;
    if (this.#resetsLeft >= 0 || this.#hasSentGoaway || this.#session.destroyed) return;
    this.#session.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    this.destroy();
  }
}
