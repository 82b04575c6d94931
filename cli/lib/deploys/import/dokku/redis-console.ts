/*
 * Talks to a Redis service through `redis:connect`, which runs redis-cli. The file from `redis:export` would not load
 * into an older server. The replies of redis-cli are ambiguous, so a script returns each as one line of JSON.
 */
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import type { SendRedis } from '../../../../../src/data/databases/redis-dump.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { RemoteProgram } from './remote-program.ts';

const AS_JSON = 'return cjson.encode({redis.call(unpack(ARGV))})';
/** Old versions of redis-cli do not flush their output. This reply pushes the earlier ones out of their buffer. */
const FLUSH = `ECHO "${' '.repeat(8_192)}"\n`;

export class RedisConsole implements Disposable {
  readonly #program: RemoteProgram;
  readonly #eval: string;
  readonly #waiting: PromiseWithResolvers<unknown>[] = [];
  #unsent = '';
  #failure: unknown = null;

  constructor(program: RemoteProgram, database: number) {
    this.#program = program;
    this.#eval = `EVAL "redis.call('SELECT', ${database}) ${AS_JSON}" 0`;
    void this.#read().catch((error: unknown) => {
      this.#failure = error;
      for (const { reject } of this.#waiting.splice(0)) reject(error);
    });
  }

  readonly send: SendRedis = async (...words) => {
    if (this.#failure !== null) throw this.#failure;
    if (this.#unsent === '') setImmediate(() => this.#flush());
    const quoted = words.map((word) => `"${Buffer.from(word).toString('hex').replaceAll(/../g, '\\x$&')}"`);
    this.#unsent += `${this.#eval} ${quoted.join(' ')}\n`;
    const reply = Promise.withResolvers<unknown>();
    this.#waiting.push(reply);
    return reply.promise;
  };

  [Symbol.dispose](): void {
    this.#program.stdin?.end();
  }

  #flush(): void {
    this.#program.stdin?.write(this.#unsent + FLUSH);
    this.#unsent = '';
  }

  async #read(): Promise<never> {
    // The JSON has raw bytes in its strings, which Latin-1 preserves.
    const input = Readable.from(this.#program.send('', { hasMore: true }), { objectMode: false }).setEncoding(
      'latin1',
    );
    try {
      for await (const line of createInterface({ input })) {
        if (line.trim() === '') continue;
        if (!line.startsWith('['))
          throw new CliError(`Cannot read Redis on the Dokku host: ${line.slice(0, 200)}`);
        const [reply] = JSON.parse(line) as readonly unknown[];
        this.#waiting.shift()?.resolve(fromLua(reply));
      }
    } finally {
      input.on('error', () => {}).destroy();
    }
    throw new CliError('The Dokku host closed the connection to Redis');
  }
}

/** Lua has `false` for nil, `{ ok }` for a status, and no difference between an empty list and an empty object. */
function fromLua(value: unknown): unknown {
  if (typeof value === 'string') return Buffer.from(value, 'latin1');
  if (Array.isArray(value)) return value.map(fromLua);
  if (typeof value === 'object' && value !== null) return 'ok' in value ? value.ok : [];
  return value === false ? null : value;
}
