import { PlatformError } from '../../../../src/errors.ts';
import type { AddressHere } from '../address-here.ts';

const SILENCE_MS = 60_000;

type Word = string | Buffer;

export type RedisAdmin = {
  send(...words: readonly Word[]): Promise<unknown>;
  /** Like `send`, but returns strings in the reply as Buffers. */
  sendBytes(...words: readonly Word[]): Promise<unknown>;
};

/** Administrator access to the configured Redis server. */
export class RedisServer {
  readonly url: URL;
  readonly #here: AddressHere;

  /** @throws PlatformError `invalid_params` unless `url` is like `redis://[USER:PASSWORD@]HOST[:PORT]` */
  constructor(url: string, here: AddressHere) {
    const parsed = URL.parse(url);
    if (parsed === null || !/^rediss?:$/.test(parsed.protocol) || parsed.hostname === '') {
      throw new PlatformError('invalid_params', 'The "server" setting of kith-redis is not a valid URL', {
        hint: 'Expected redis://:PASSWORD@HOST:6379',
      });
    }
    this.url = parsed;
    this.#here = here;
  }

  /** The URL of a database with the given user's credentials. */
  addressOf(user: string, password: string, database: number): string {
    const url = new URL(this.url);
    url.username = user;
    url.password = password;
    url.pathname = database === 0 ? '' : `/${database}`;
    return url.href;
  }

  /** Runs `work` on a new connection, which starts in database 0. */
  async with<T>(signal: AbortSignal, work: (admin: RedisAdmin) => Promise<T>): Promise<T> {
    using admin = await this.connect(signal);
    try {
      return await work(admin);
    } catch (error) {
      throw readable(error, this.url);
    }
  }

  /** Like `with`, for work without a deadline. It fails once the server stops answering. */
  async whileAnswering<T>(signal: AbortSignal, work: (admin: RedisAdmin) => Promise<T>): Promise<T> {
    const silence = new AbortController();
    using timer = setTimeout(() => silence.abort(), SILENCE_MS);
    const heard = (reply: Promise<unknown>): Promise<unknown> => reply.finally(() => timer.refresh());
    return await this.with(AbortSignal.any([signal, silence.signal]), (admin) =>
      work({
        send: (...words) => heard(admin.send(...words)),
        sendBytes: (...words) => heard(admin.sendBytes(...words)),
      }),
    );
  }

  /** Like `with`, but streams results. The connection closes when the iteration ends. */
  async *reading<T>(
    signal: AbortSignal,
    work: (admin: RedisAdmin) => AsyncIterable<T>,
  ): AsyncGenerator<T, void, undefined> {
    using admin = await this.connect(signal);
    try {
      yield* work(admin);
    } catch (error) {
      throw readable(error, this.url);
    }
  }

  /** Opens a connection that lasts until it is disposed of or `signal` aborts. */
  async connect(signal: AbortSignal): Promise<RedisAdmin & Disposable> {
    // Load the driver lazily: most peers never connect to a database.
    const { RedisSocket } = await import('./redis-socket.ts');
    signal.throwIfAborted();
    const socket = new RedisSocket(this.#here(this.url));
    const close = (): void => {
      signal.removeEventListener('abort', close);
      socket.close();
    };
    signal.addEventListener('abort', close);
    try {
      await socket.logIn();
    } catch (error) {
      close();
      throw readable(error, this.url);
    }
    return {
      send: (...words) => socket.send(words, false),
      sendBytes: (...words) => socket.send(words, true),
      [Symbol.dispose]: close,
    };
  }
}

/** Whether authentication failed or permission was denied. A retry would not help. */
function isRefusal(error: unknown): boolean {
  return error instanceof Error && /^(WRONGPASS|NOAUTH|NOPERM)\b/.test(error.message);
}

/** Wraps the server's message. Names only the host, because the URL contains a password. */
function readable(error: unknown, { host }: URL): PlatformError {
  if (error instanceof PlatformError) return error;
  const said = error instanceof Error && error.message !== '' ? error.message : 'no response';
  const code = isRefusal(error) ? 'invalid_params' : 'unavailable';
  return new PlatformError(code, `Request to the Redis server at "${host}" failed: ${said}`, {
    cause: error,
  });
}
