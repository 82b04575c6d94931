import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { decideInternalPort } from '../../../../src/network/routing/ports/decide-internal-port.ts';
import { writePortKey, type PortKey } from '../../../../src/network/routing/ports/port-key.ts';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import { askForPort } from './ask-for-port.ts';
import { joinReports } from './join-reports.ts';
import { offerRedisTls } from './offer-redis-tls.ts';
import { redisLogin } from './redis-login.ts';
import { Attempt, type AttemptOwner } from '../requests/attempt.ts';
import type { Timed } from '../io/deadlines.ts';
import type { Failure } from '../requests/failures.ts';
import { learn } from '../requests/learn.ts';
import type { Connection, RouterCore } from '../router-core.ts';
import { cut } from '../../../lib/splice.ts';
import type { Wire } from '../io/wire.ts';
import type { PeerId } from '../../../../src/ids.ts';
import { BufferingConnection, isBuffered } from '../bodies/buffering-connection.ts';
import type { LoginRule } from '../../../../src/network/routing/ports/fences.ts';
import { copyLogin, TLS_OFFERS } from './copy-login.ts';

/** TCP keepalive delay. An idle connection stays open as long as both ends are alive. */
export const PROBE_AFTER_MS = 30_000;
const SERVICE_RETRY_MS = 500;
const WRITER_RETRY_MS = 100;

/** Receives the events of a `PortConnection`. */
export interface PortOwner {
  /** Bytes that the dyno gets before the client's. */
  readonly preface?: Uint8Array;
  /** The only users as which the client may log in. */
  readonly logins?: LoginRule;
  /** The client could not be connected to a dyno. */
  onFailure(desc: string): void;
  onClose(): void;
}

/**
 * One TCP connection to a port. Waits for a dyno if necessary, tries dynos in turn and splices the client to the
 * first that accepts. Nothing is read from the client until then, so retries lose no data.
 */
export class PortConnection implements AttemptOwner, Connection, Timed {
  readonly dueAt: number;
  readonly #core: RouterCore;
  readonly #key: PortKey;
  #client: Socket;
  readonly #owner: PortOwner;
  #attempt: Attempt | null = null;
  #attempts = 0;
  #isOverdue = false;
  /** Null until a dyno has accepted the connection. */
  #dyno: Duplex | null = null;
  #isEnded = false;
  #stopWaiting: () => void = () => {};

  /** @param client must be paused */
  constructor(core: RouterCore, key: PortKey, client: Socket, owner: PortOwner) {
    this.#core = core;
    this.#key = key;
    this.#client = client;
    this.#owner = owner;
    this.dueAt = performance.now() + core.settings.portHoldMs;
    core.deadlines.add(this);
    // `error` is always followed by `close`.
    client.on('error', () => {});
    client.once('close', this.#onGone);
  }

  get isIdle(): boolean {
    return this.#attempt === null;
  }

  destroy(): void {
    cut(this.#client);
    if (this.#dyno === null) this.#end();
    else cut(this.#dyno);
  }

  /** Picks a dyno, waits or fails. Called at the start and after each failure or routing change. */
  next(): void {
    const { ports, routes, settings } = this.#core;
    const { attemptsMax, heldPerPortMax } = settings;
    const progress = { attempts: this.#attempts, attemptsMax, isOverdue: this.#isOverdue };
    const port = ports.get(this.#key);
    if (port !== undefined) routes.activity.note(port.app);
    const decision = decideInternalPort(port, ports.viewOf(this.#key), progress, [
      Math.random(),
      Math.random(),
    ]);
    if (decision.tag === 'fail') return this.#fail(decision.desc);
    if (decision.tag === 'try') return this.#try(decision.target);
    const what = `port ${writePortKey(this.#key)}` as const;
    if (routes.heldCount(what) >= heldPerPortMax) return this.#fail('Too many connections wait');
    this.#stopWaiting = routes.hold(what, () => this.next());
  }

  /** The hold timeout expired. An available dyno is still tried, but the connection no longer waits for one. */
  onDue(): void {
    this.#core.deadlines.delete(this);
    this.#isOverdue = true;
    if (this.#attempt !== null) return; // The attempt has its own connect timeout.
    this.#stopWaiting();
    this.next();
  }

  #try(target: RouteTarget): void {
    this.#attempt = new Attempt(this.#core, target, this.#core.ports.reservation(target, this.#key), this);
    // Bytes pass unchanged, even to a dyno that gets its requests in HTTP/2.
    this.#attempt.isUpgrade = true;
    this.#attempt.start();
  }

  onOpen({ target }: Attempt, wire: Wire): void {
    // `isUpgrade` rules out an HTTP/2 stream, so this is a socket.
    const socket = wire.release() as Socket;
    if (target.local) return this.#join(target, socket);
    const request = { key: this.#key, dyno: target.dyno };
    // Allow for the far router's own connect timeout.
    this.#stopWaiting = askForPort(socket, request, 2 * this.#core.settings.connectMs, (result) => {
      this.#attempt?.hear();
      if (typeof result === 'string') return this.#onFailure(result);
      if (result.length > 0) this.#client.write(result);
      this.#join(target, socket);
    });
  }

  onFailure(_attempt: Attempt, failure: Failure): void {
    // The dyno's peer is gone, so a spliced connection is dead.
    if (this.#dyno !== null) this.destroy();
    else this.#onFailure(failure);
  }

  onDoubt(): void {
    // Connections are not hedged. A response or `peer-silent` will follow soon.
  }

  #onFailure(failure: Failure): void {
    const attempt = this.#attempt;
    if (attempt === null || this.#isEnded) return;
    const { target, isReused } = attempt;
    this.#attempt = null;
    this.#stopWaiting();
    attempt.end();
    if (this.#key.tag !== 'internal' && (failure === 'refused' || failure === 'timeout'))
      return this.#awaitService(target, SERVICE_RETRY_MS);
    // During a switch, tables disagree for a moment, and a server restarts inside its dyno.
    if (this.#writer !== undefined && (failure === 'refused' || failure === 'no-such-dyno'))
      return this.#awaitService(target, WRITER_RETRY_MS);
    // These failures concern only this port. The dyno may still serve HTTP.
    if (failure === 'no-such-dyno' || failure === 'malformed') this.#avoid(target);
    else learn(this.#core, target, failure, isReused);
    if (!isReused) this.#attempts += 1;
    this.next();
  }

  /** A dyno can be up before it listens on this port, and must keep serving its other ports. */
  #awaitService({ dyno }: RouteTarget, retryMs: number): void {
    this.#core.ports.avoid({ key: this.#key, dyno }, retryMs);
    if (this.#isOverdue) this.#fail('Connection refused by dynos');
    else this.next();
  }

  get #writer(): PeerId | undefined {
    return this.#core.ports.get(this.#key)?.writer;
  }

  /** A client of a replaced primary would wait for its commit for ever, or read old data. */
  #cutIfReplaced(): void {
    const writer = this.#writer;
    if (writer !== undefined && writer !== this.#attempt?.target.peer) this.destroy();
  }

  #avoid({ dyno }: RouteTarget): void {
    const { ports, settings } = this.#core;
    ports.avoid({ key: this.#key, dyno }, settings.ejectMs);
  }

  #join(target: RouteTarget, dyno: Socket): void {
    this.#attempt?.hear();
    this.#core.deadlines.delete(this);
    this.#stopWaiting = this.#core.routes.watch(() => this.#cutIfReplaced());
    // `splice` now handles closing, so buffered data is still delivered after one side closes.
    this.#client.off('close', this.#onGone);
    for (const socket of [this.#client, dyno]) socket.setKeepAlive(true, PROBE_AFTER_MS);
    if (this.#owner.preface !== undefined) dyno.write(this.#owner.preface);
    // Buffering opens further connections, which would lack the preface.
    const buffers = this.#owner.preface === undefined && isBuffered(this.#core, target);
    const server = buffers ? new BufferingConnection(this.#core, target, dyno) : dyno;
    this.#dyno = server;
    if (this.#owner.logins !== undefined || this.#core.ports.get(this.#key)?.completesLogins)
      this.#joinDatabase(target, server);
    else {
      const rewrite = this.#writer === undefined ? undefined : joinReports(this.#client, server);
      this.#core.ports.splices.join(target.dyno, this.#client, server, this.#onGone, rewrite);
    }
    // The primary may have changed while this connection was being made.
    this.#cutIfReplaced();
  }

  /** Reads the client's login: to complete one for Redis, or to judge that of a copy. */
  #joinDatabase({ dyno }: RouteTarget, server: Duplex): void {
    const { logins } = this.#owner;
    const offerTls = logins === undefined ? offerRedisTls : TLS_OFFERS[logins.engine];
    offerTls(this.#core, this.#client, server, (client) => {
      if (client === null) {
        this.destroy();
        return this.#end();
      }
      this.#client = client;
      const rewrite = logins === undefined ? redisLogin(client) : copyLogin(logins, client, server);
      this.#core.ports.splices.join(dyno, client, server, this.#onGone, rewrite);
    });
  }

  readonly #onGone = (): void => this.#end();

  #fail(desc: string): void {
    this.#owner.onFailure(desc);
    this.destroy();
  }

  #end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#core.deadlines.delete(this);
    this.#stopWaiting();
    this.#attempt?.end();
    this.#owner.onClose();
  }
}
