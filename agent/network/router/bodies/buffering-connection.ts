/*
 * The rule `buffering`. Some frameworks, such as Django, read a chunked body as empty. For them, the router stores such
 * a body and sends it with a Content-Length. All other bytes pass unchanged.
 *
 * This happens on the connection to the dyno, because every way in ends there: HTTP/1.1, HTTP/2, another host's router of
 * any version, and the TCP connections of internal ports and service names.
 *
 * While a body arrives, there is no connection to the dyno. A slow client therefore holds none of its workers, and the
 * dyno never sees an aborted upload. The request still counts as in flight, so a deploy waits for it.
 */
import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { callbackify } from 'node:util';
import { messageOf } from '../../../../src/errors.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import { isNoSpace } from '../../../lib/files/no-space.ts';
import { noRoomReply, notStoredReply } from '../clients/reply.ts';
import { RequestInput } from '../clients/request-input.ts';
import { dialDyno } from '../dynos/dial-dyno.ts';
import type { DynoWay } from '../dynos/dyno-way.ts';
import { hearOut } from '../io/patient-socket.ts';
import { cut } from '../../../lib/splice.ts';
import type { RouterCore } from '../router-core.ts';
import { NoRoom, StoredBody } from './stored-body.ts';

/** A request line, or its beginning. An internal port may carry another protocol, which must not wait for a head's end. */
const REQUEST_START = /^(?:\r\n)?[A-Z-]+ (?:[/*]|https?:)\S*(?: HTTP\/1\.[01]\r\n| [HTP/.01]*\r?$|$)/;
const REQUEST_START_BYTES = 256;
const CHUNKED_HEADERS = /\r\n(?:transfer-encoding|trailer|expect):[^\r]*/gi;

type Done = (error?: Error | null) => void;
type Upload = { readonly head: RequestHead; readonly body: StoredBody };

/** Whether the rule applies to the target, which must be the main port of a local dyno. */
export function isBuffered({ routes: { table } }: RouterCore, { dyno, port, local }: RouteTarget): boolean {
  return local && table?.bufferedDynos?.includes(dyno) === true && table.localDynos[dyno]?.port === port;
}

/** Stands in for a connection to a local dyno. */
export class BufferingConnection extends Duplex {
  readonly #core: RouterCore;
  readonly #target: RouteTarget;
  readonly #dial: DynoWay['dial'];
  readonly #input = new RequestInput();
  /** `raw` follows an upgrade, or input that is not HTTP/1. After `refused`, input is dropped. */
  #mode: 'http' | 'raw' | 'refused' = 'http';
  #socket: Duplex;
  #isUsed = false;
  #isHungUp = false;
  #upload: Upload | null = null;
  #stopDialling: (() => void) | null = null;

  constructor(core: RouterCore, target: RouteTarget, socket: Duplex, dial?: DynoWay['dial']) {
    super();
    this.#core = core;
    this.#target = target;
    this.#dial = dial ?? ((done) => dialDyno(target, core.settings.connectMs, done));
    this.#socket = this.#listenTo(socket);
  }

  override _read(): void {
    this.#socket.resume();
  }

  override _write(data: Buffer, _encoding: BufferEncoding, done: Done): void {
    callbackify(() => this.#take(data))(done);
  }

  override _final(done: Done): void {
    if (this.#upload !== null) return done(new Error('The client left during its upload'));
    if (!this.#socket.writable) return done();
    this.#socket.end(this.#input.unread, () => done());
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#stopDialling?.();
    this.#dropUpload();
    if (this.#socket.destroyed || this.writableFinished) this.#socket.destroy();
    else cut(this.#socket);
    done(error);
  }

  async #take(data: Buffer): Promise<void> {
    if (this.#mode === 'refused') return;
    if (this.readableEnded && this.#socket.destroyed) throw new Error('The dyno has closed the connection');
    const input = this.#input;
    input.push(data);
    for (let { unread } = input; unread !== null && !this.destroyed; { unread } = input) {
      if (this.#upload !== null) await this.#store(this.#upload);
      else if (input.isInBody) await this.#send(input.takeBody() ?? '');
      else if (this.#mode === 'raw') {
        input.unread = null;
        await this.#send(unread);
      } else if (!(await this.#takeHead(unread))) return;
    }
  }

  /** Returns false while the head is incomplete. */
  async #takeHead(unread: Buffer): Promise<boolean> {
    const isHttp = REQUEST_START.test(unread.toString('latin1', 0, REQUEST_START_BYTES));
    const head = isHttp ? this.#input.takeHead() : undefined;
    if (head === null) return false;
    if (head?.tag !== 'request' || head.upgrade !== null) this.#mode = 'raw';
    if (head?.tag !== 'request') return true;
    if (head.body !== 'chunked') await this.#send(head.text);
    else {
      this.#upload = { head, body: new StoredBody(this.#core.bodyRoom, this.#target.dyno) };
      await this.#hangUp();
      if (head.expectsContinue) this.push('HTTP/1.1 100 Continue\r\n\r\n');
    }
    return true;
  }

  async #store(upload: Upload): Promise<void> {
    const pieces: Buffer[] = [];
    if (this.#input.takeBody((piece) => pieces.push(piece)) === null) throw new Error('Invalid chunk');
    try {
      await upload.body.add(Buffer.concat(pieces));
    } catch (error) {
      if (this.destroyed) return;
      const { method } = upload.head;
      if (error instanceof NoRoom || isNoSpace(error)) return this.#refuse(noRoomReply(method));
      console.error(`Cannot store an upload in "${this.#core.bodyRoom.dir}": ${messageOf(error)}`);
      return this.#refuse(notStoredReply(method));
    }
    if (!this.#input.isInBody && !this.destroyed) await this.#forward(upload);
  }

  async #forward({ head, body }: Upload): Promise<void> {
    // After a long upload, the dyno's address may belong to another app.
    const { dyno, host, port } = this.#target;
    const now = this.#core.routes.table?.localDynos[dyno];
    if (now?.host !== host || now.port !== port) throw new Error('The dyno has stopped');
    await new Promise<void>((resolve, reject) => {
      this.#stopDialling = this.#dial((result) => {
        if (typeof result === 'string') return reject(new Error(`Cannot reach the dyno: ${result}`));
        this.#socket = this.#listenTo(result.release());
        resolve();
      });
    });
    this.#stopDialling = null;
    hearOut(this.#socket, true);
    const lines = head.text.replaceAll(CHUNKED_HEADERS, '').slice(0, -'\r\n'.length);
    await this.#send(`${lines}Content-Length: ${body.bytes}\r\n\r\n`);
    for await (const piece of body.read()) {
      if (!this.#socket.writable) break;
      await this.#send(piece);
    }
    hearOut(this.#socket, false);
    this.#dropUpload();
  }

  #refuse(reply: string): void {
    this.#mode = 'refused';
    this.#input.unread = null;
    this.#dropUpload();
    this.push(reply, 'latin1');
    this.push(null);
  }

  /** Closes the connection to the dyno, once the responses to earlier requests have passed. */
  async #hangUp(): Promise<void> {
    const socket = this.#socket;
    if (!socket.readable) throw new Error('The dyno has closed the connection');
    this.#isHungUp = true;
    await once(this.#isUsed ? socket.end() : socket.destroy(), 'close');
  }

  /** A failed write closes the socket, and `#listenTo` reports that. */
  #send(data: Buffer | string): Promise<unknown> {
    this.#isUsed = true;
    return new Promise((resolve) => this.#socket.write(data, 'latin1', resolve));
  }

  #listenTo(socket: Duplex): Duplex {
    this.#isHungUp = false;
    socket.allowHalfOpen = true;
    socket.on('error', () => {});
    socket.on('data', (data: Buffer) => {
      if (!this.push(data)) socket.pause();
    });
    socket.on('end', () => {
      if (!this.#isHungUp) this.push(null);
    });
    socket.on('close', () => {
      if (!this.#isHungUp && !socket.readableEnded) this.destroy();
    });
    return socket.resume();
  }

  #dropUpload(): void {
    this.#upload?.body.drop();
    this.#upload = null;
  }
}
