import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection } from '../../../../outside/channels/connection.ts';
import {
  breakOff,
  CONNECTED,
  firstByte,
  PAYLOAD_BYTES,
  splice,
} from '../../../../outside/channels/forwarding.ts';
import { parseRecord } from '../../../../src/api/dynos/attach-frames.ts';
import type { ForwardResource } from '../../../../src/api/endpoints/forwards.ts';
import { backOffMs, type BackOff } from '../../../../src/back-off.ts';
import { messageOf } from '../../../../src/errors.ts';
import type { DynoPort } from '../../../../src/interfaces/runtime.ts';
import type { Client } from '../../api/client.ts';
import { ApiError, CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { secretOf } from '../run/run-attached.ts';

const RETRY: BackOff = { firstMs: 250, maxMs: 5_000 };
/** About ten minutes. They are counted, so that a laptop's sleep uses up none. */
const TRIES_MAX = 120;
/** How long a local connection waits for a session, or for room in it. */
const WAIT_MS = 60_000;
const LOOK_MS = 100;
/** A pool of connections fails many times for one reason. */
const REPEAT_MS = 10_000;

/** Asks the API for a session. After the first, it gets the app's id, which a rename does not change. */
export type AskSession = (app: string) => Promise<ForwardResource>;

export function toDyno(api: Client, dyno: string, ports: readonly DynoPort[]): AskSession {
  const name = encodeURIComponent(dyno);
  return (app) =>
    api.post(`/kith/apps/${encodeURIComponent(app)}/dynos/${name}/forwards`, { ports: [...ports] });
}

/** Carries local connections over one attach session, and replaces a session that is lost. */
export class Forwarder implements Disposable {
  readonly #context: Pick<Context, 'api' | 'site' | 'screen'>;
  readonly #sockets = new Set<Socket>();
  #session: Connection | null = null;
  #warned = { text: '', at: -Infinity };

  constructor(context: Pick<Context, 'api' | 'site' | 'screen'>) {
    this.#context = context;
  }

  /** @param index of its port in the request */
  take(socket: Socket, index: number): void {
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy()).once('close', () => this.#sockets.delete(socket));
    this.#carry(socket, index).catch((error: unknown) => {
      this.#warn(messageOf(error));
      breakOff(socket);
    });
  }

  /**
   * Rejects when the user loses access, the target is gone, or no host has answered for a long time.
   * @param onSession called for each session
   */
  async run(
    app: string,
    ask: AskSession,
    onSession: (resource: ForwardResource, isFirst: boolean) => void,
  ): Promise<never> {
    let resource = await ask(app);
    let session = await this.#attach(resource);
    for (let isFirst = true; ; isFirst = false) {
      onSession(resource, isFirst);
      if (!session.closed.aborted) await once(session.closed, 'abort');
      [resource, session] = await this.#reopen(resource.app.id, ask);
      this.#context.screen.note('Connected again. The connections that were open have ended.');
    }
  }

  [Symbol.dispose](): void {
    this.#session?.close();
    for (const socket of this.#sockets) breakOff(socket);
  }

  async #attach(resource: ForwardResource): Promise<Connection> {
    const path = `/kith/attach/${secretOf(resource.attach_url)}`;
    const { socket, head } = await this.#context.api.upgrade(path, 'kith-attach');
    if (head.length > 0) socket.unshift(head);
    this.#session = new Connection(socket.setNoDelay(true), {
      isDialler: true,
      isWatchful: true,
      payloadBytes: PAYLOAD_BYTES,
      onChannel: (channel) => channel.destroy(),
    });
    return this.#session;
  }

  /** The agent does not say why it ends a session. The answer to the next request does. */
  async #reopen(app: string, ask: AskSession): Promise<readonly [ForwardResource, Connection]> {
    const { api, site, screen } = this.#context;
    let said = '';
    for (let tries = 1; ; tries += 1) {
      await sleep(backOffMs(RETRY, tries, Math.random()));
      (site?.office ?? api).forgetPeer();
      let granted: ForwardResource | null = null;
      try {
        granted = await ask(app);
        return [granted, await this.#attach(granted)];
      } catch (error) {
        // A host that has restarted in between no longer knows its attach URL.
        const isFinal =
          granted === null && error instanceof ApiError && [401, 403, 404].includes(error.status);
        if (!(error instanceof CliError)) throw error;
        if (isFinal || tries >= TRIES_MAX)
          throw new CliError(`Stopped forwarding: ${error.message}`, {
            hint: error.hint,
            exit: error.exit,
          });
        if (error.message !== said) screen.warn(`${error.message}. Kith keeps trying`);
        said = error.message;
      }
    }
  }

  /** Nothing is read from the socket until the target has accepted, so another session can take over until then. */
  async #carry(socket: Socket, index: number): Promise<void> {
    const until = performance.now() + WAIT_MS;
    while (!socket.destroyed) {
      const session = this.#session;
      const isOpen = session !== null && !session.closed.aborted;
      if (isOpen && session.hasRoom && (await offer(socket, session.open(), index))) return;
      if (performance.now() > until)
        throw new Error(
          `Dropped a connection that waited a minute for ${isOpen ? 'others to close' : 'a host'}`,
        );
      await sleep(LOOK_MS);
    }
  }

  #warn(text: string): void {
    const at = performance.now();
    if (text === this.#warned.text && at - this.#warned.at < REPEAT_MS) return;
    this.#warned = { text, at };
    this.#context.screen.warn(text);
  }
}

/** Joins the socket to the channel if the target accepts. False if the channel breaks before the agent answers. */
async function offer(socket: Socket, channel: Duplex, index: number): Promise<boolean> {
  const giveUp = (): void => void channel.destroy();
  socket.once('close', giveUp);
  channel.write(Uint8Array.of(index));
  const answer = await firstByte(channel);
  socket.off('close', giveUp);
  if (answer === CONNECTED) {
    splice(socket, channel);
    return true;
  }
  try {
    if (answer === null) return false;
    const { message, hint } = parseRecord(await buffer(channel), 'error');
    throw new Error([message, hint].filter((each) => typeof each === 'string').join('\n'));
  } finally {
    channel.destroy();
  }
}
