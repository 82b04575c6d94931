import { connect, type ClientHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { DynoId } from '../../../../src/ids.ts';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import { closeWhenReset } from '../../../lib/close-when-reset.ts';
import { connectDyno } from '../dynos/dyno-connect.ts';
import { ignore } from '../io/wire.ts';
import type { Failure } from '../requests/failures.ts';
import { DynoBridge, type LentSession } from './dyno-bridge.ts';
import { CONNECTION_WINDOW_BYTES, DYNO_OPTIONS } from './limits.ts';

/** Far below servers' idle timeouts, so that their close cannot race with a request. */
const IDLE_MS = 500;

type Link = { readonly session: ClientHttp2Session; readonly socket: Socket };

/**
 * Cleartext HTTP/2 connections to local dynos. Each carries one request at a time, so that one client's cancellations
 * or slow reading cannot harm another, and a dyno's stream limit never holds a request back.
 */
export class DynoSessions {
  readonly #idle = new Map<DynoId, Map<Link, NodeJS.Timeout>>();

  /** Calls `done` once, and never synchronously. Returns a function that cancels without calling `done`. */
  open(target: RouteTarget, withinMs: number, done: (result: Duplex | Failure) => void): () => void {
    const { dyno } = target;
    const use = (link: Link): void => done(new DynoBridge(this.#lend(link, target, withinMs)));
    let stop = (): void => clearImmediate(turn);
    // Waiting a turn also lets a GOAWAY that has arrived take effect.
    const turn = setImmediate(() => {
      const idle = this.#take(dyno);
      if (idle !== null) return use(idle);
      stop = connectDyno(target, withinMs, (result) =>
        typeof result === 'string' ? done(result) : use(greet(result)),
      );
    });
    return () => stop();
  }

  #lend(first: Link, target: RouteTarget, withinMs: number): LentSession {
    let link = first;
    let stopConnecting: (() => void) | null = null;
    return {
      get session(): ClientHttp2Session {
        return link.session;
      },
      replace: (done) => {
        close(link);
        stopConnecting = connectDyno(target, withinMs, (result) => {
          stopConnecting = null;
          if (typeof result !== 'string') link = greet(result);
          done(typeof result !== 'string');
        });
      },
      release: (isReusable) => {
        stopConnecting?.();
        if (isReusable) this.#keep(target.dyno, link);
        else close(link);
      },
    };
  }

  #take(dyno: DynoId): Link | null {
    for (const link of this.#idle.get(dyno)?.keys() ?? []) {
      this.#forget(dyno, link);
      if (!link.session.closed && !link.session.destroyed) return link;
      close(link);
    }
    return null;
  }

  #keep(dyno: DynoId, link: Link): void {
    const timer = setTimeout(() => {
      this.#forget(dyno, link);
      close(link);
    }, IDLE_MS);
    this.#idle.set(dyno, (this.#idle.get(dyno) ?? new Map<Link, NodeJS.Timeout>()).set(link, timer));
  }

  #forget(dyno: DynoId, link: Link): void {
    const links = this.#idle.get(dyno);
    clearTimeout(links?.get(link));
    links?.delete(link);
    if (links?.size === 0) this.#idle.delete(dyno);
  }
}

function greet(socket: Socket): Link {
  const session = connect('http://localhost', { ...DYNO_OPTIONS, createConnection: () => socket });
  session.on('error', ignore).setLocalWindowSize(CONNECTION_WINDOW_BYTES);
  closeWhenReset(socket);
  socket.once('end', () => socket.destroy());
  return { session, socket };
}

function close({ session, socket }: Link): void {
  session.close();
  // Node would wait for ever for a dyno that has stopped reading.
  setTimeout(() => socket.destroy(), IDLE_MS);
}
