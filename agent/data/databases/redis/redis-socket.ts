import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
// The whole client defines hundreds of commands, which would stay in the agent's memory.
import { Decoder, RESP_TYPES } from '@redis/client/dist/lib/RESP/decoder.js';
import { answeringLookup } from '../../../../outside/dial.ts';

const CONNECT_MS = 5_000;
const KEEP_ALIVE_MS = 30_000;
const AS_TEXT = {};
const AS_BYTES = { [RESP_TYPES.BLOB_STRING]: Buffer };

type Pending = PromiseWithResolvers<unknown> & { readonly wantsBytes: boolean };

/** One connection to Redis. Commands of the same turn travel together. It never reconnects. */
export class RedisSocket {
  readonly #url: URL;
  readonly #socket: Socket;
  readonly #pending: Pending[] = [];
  #failure: Error | null = null;

  constructor(url: URL) {
    const port = Number(url.port || 6379);
    const target = { host: url.hostname.replace(/^\[|\]$/g, ''), port, lookup: answeringLookup(port) };
    const decoder = new Decoder({
      onReply: (reply: unknown) => this.#pending.shift()?.resolve(reply),
      // A server without a free connection says so unasked.
      onErrorReply: (error) =>
        this.#pending.length > 0 ? this.#pending.shift()?.reject(error) : this.close(error),
      onPush: () => {},
      getTypeMapping: () => (this.#pending[0]?.wantsBytes === true ? AS_BYTES : AS_TEXT),
    });
    this.#url = url;
    this.#socket = url.protocol === 'rediss:' ? connectTls(target) : connect(target);
    this.#socket
      .on('error', (error) => this.close(error))
      .on('end', () => this.close(new Error('The server closed the connection')))
      .on('data', (chunk) => {
        try {
          decoder.write(chunk);
        } catch (cause) {
          this.close(new Error('The answer is not from Redis', { cause }));
        }
      });
  }

  /** Call this at once, and send commands only after it. */
  async logIn(): Promise<void> {
    const { protocol, username, password } = this.#url;
    const late = setTimeout(() => this.close(new Error('Connection timeout')), CONNECT_MS);
    await once(this.#socket, protocol === 'rediss:' ? 'secureConnect' : 'connect').finally(() =>
      clearTimeout(late),
    );
    this.#socket.setNoDelay().setKeepAlive(true, KEEP_ALIVE_MS);
    const login = username === '' ? [password] : [username, password];
    if (username !== '' || password !== '')
      await this.send(['AUTH', ...login.map(decodeURIComponent)], false);
  }

  async send(words: readonly (string | Buffer)[], wantsBytes: boolean): Promise<unknown> {
    if (this.#failure !== null) throw this.#failure;
    const [socket, pieces] = [this.#socket, encode(words)];
    if (socket.writableCorked === 0) {
      socket.cork();
      process.nextTick(() => socket.uncork());
    }
    for (const piece of pieces) socket.write(piece);
    const pending = { ...Promise.withResolvers<unknown>(), wantsBytes };
    this.#pending.push(pending);
    return await pending.promise;
  }

  close(reason: Error = new Error('The connection is closed')): void {
    this.#failure ??= reason;
    this.#socket.destroy(this.#failure);
    for (const { reject } of this.#pending.splice(0)) reject(this.#failure);
  }
}

/** Buffers are not copied, because a value may have hundreds of MiB. */
function encode(words: readonly (string | Buffer)[]): readonly (string | Buffer)[] {
  const pieces: (string | Buffer)[] = [];
  let text = `*${words.length}\r\n`;
  for (const word of words) {
    text += `$${Buffer.byteLength(word)}\r\n`;
    if (typeof word !== 'string') pieces.push(text, word);
    text = typeof word === 'string' ? `${text}${word}\r\n` : '\r\n';
  }
  return [...pieces, text];
}
