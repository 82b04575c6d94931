import { connect, type Socket } from 'node:net';

/** No app has this name, so the router answers by itself and logs nothing. */
const QUESTION = 'HEAD / HTTP/1.1\r\nHost: network-helper.invalid\r\n\r\n';
/** The helper drops its addresses if the router stays silent this long, so that a standby can take them. */
const SILENCE_MS = 2_000;
const QUEUED_MS = 100;

/**
 * Asks the port, not a process, so the answer stays "yes" while one router replaces another.
 *
 * In a spike, a new connection waits behind all visitors, although the router works. So the last connection stays open,
 * and is asked too if the new one is late. A router that is frozen or in an endless loop answers on neither.
 */
export class RouterWatch {
  #accepted: Socket | null = null;

  async answers(port: number): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const yes = (): void => resolve(true);
    const last = this.#accepted?.on('data', yes);
    const socket = connect({ host: '127.0.0.1', port }, () => socket.write(QUESTION)).unref();
    socket.once('data', () => {
      this.close();
      this.#accepted = socket;
      yes();
    });
    // A router that resets the connection is alive, for example at its limit of connections.
    socket.on('end', yes);
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code !== 'ECONNREFUSED'));
    const again = setTimeout(() => last?.writable === true && last.write(QUESTION), QUEUED_MS);
    // If the helper itself was paused, the answer may be waiting. Read it first.
    const limit = setTimeout(() => setTimeout(resolve, 50, false), SILENCE_MS);
    const hasAnswered = await promise;
    for (const timer of [again, limit]) clearTimeout(timer);
    last?.off('data', yes);
    if (this.#accepted !== socket) socket.destroy();
    return hasAnswered;
  }

  close(): void {
    this.#accepted?.destroy();
    this.#accepted = null;
  }
}
