import { once } from 'node:events';
import type { Socket } from 'node:net';
import { connectLimit, dial } from '../../../outside/dial.ts';
import { secured } from '../../../outside/open-link.ts';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import type { LogDrainTarget } from '../../../src/lib/names/log-drain-url.ts';
import { resolves } from '../../../outside/resolves.ts';
import { within } from '../../lib/waiting/within.ts';

export type SyslogTarget = Extract<LogDrainTarget, { readonly via: 'syslog' }>;

const CONNECT_MS = 10_000;
// The same timeout as in Logplex.
const SEND_MS = 4_000;

/**
 * A connection to one receiver. Syslog over TCP has no acknowledgements, so the only sign of delivery is that the
 * connection stays open.
 */
export class SyslogConnection implements Disposable {
  readonly #socket: Socket;
  #failure: Error | null = null;
  #isOver = false;

  private constructor(socket: Socket, onOver: () => void) {
    this.#socket = socket;
    socket.on('error', (error) => (this.#failure ??= error));
    // Discard incoming data. Unread data would block the `end` event.
    socket.resume();
    for (const event of ['end', 'close'] as const) {
      socket.on(event, () => {
        this.#isOver = true;
        onOver();
      });
    }
  }

  /**
   * Rejects if connecting fails or times out.
   * @param onOver called when the connection closes
   */
  static async open(
    target: SyslogTarget,
    rules: UrlRules | null,
    onOver: () => void,
    signal: AbortSignal,
  ): Promise<SyslogConnection> {
    const { host, port, isSecure } = target;
    using limit = connectLimit(CONNECT_MS);
    const until = AbortSignal.any([signal, limit.signal]);
    const plain = await dial(host, port, rules, until);
    const socket = isSecure ? await secured(plain, host, {}, until) : plain;
    socket.setNoDelay(true).setKeepAlive(true, 30_000);
    return new SyslogConnection(socket, onOver);
  }

  /** Whether the connection has closed or failed. */
  get isOver(): boolean {
    return this.#isOver || this.#failure !== null;
  }

  /** Resolves once the kernel has accepted all bytes. Rejects on a timeout or a closed connection. */
  async write(frames: string): Promise<void> {
    if (this.isOver) throw this.gone();
    const written = new Promise<void>((resolve, reject) => {
      const close = (): void => reject(this.gone());
      this.#socket.once('close', close);
      this.#socket.write(frames, (error) => {
        this.#socket.off('close', close);
        if (error == null) resolve();
        else reject(error);
      });
    });
    await within(written, SEND_MS, () => new Error(`Sending to the receiver timed out after ${SEND_MS} ms`));
  }

  /**
   * Half-closes the connection.
   * @returns whether the receiver then closed cleanly, which shows that it read everything
   */
  async end(withinMs: number): Promise<boolean> {
    if (this.isOver) return false;
    this.#socket.end();
    return await resolves(once(this.#socket, 'close', { signal: AbortSignal.timeout(withinMs) }));
  }

  /** The reason why the connection ended. */
  gone(): Error {
    return this.#failure ?? new Error('The receiver closed the connection');
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}
