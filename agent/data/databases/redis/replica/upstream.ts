import { contains, parseStamp, type Stamp } from '../../../../../src/data/databases/redis/stamps.ts';
import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import { within } from '../../../../lib/waiting/within.ts';
import type { RedisAdmin } from '../redis-server.ts';
import { connectTo } from './connect.ts';
import { isReply, RECORDS, UNCONFIRMED } from './server-state.ts';
import type { Login } from './users.ts';

/** The name of the connection ends with the last stamp on the follower's disk. Unlike a key, a name costs no write. */
export const STORED_PREFIX = 'kith-stored-';
const ANSWER_MS = 10_000;

/** A connection from the follower's agent to the primary. Takes one request at a time. */
export class Upstream implements Disposable {
  readonly #dyno: ReplicaDyno;
  readonly #login: Login;
  #connection = new AbortController();
  #admin: Promise<RedisAdmin> | null = null;

  constructor(dyno: ReplicaDyno, login: Login) {
    this.#dyno = dyno;
    this.#login = login;
  }

  /** Whether the primary is missing writes up to `stamp`. One without records counts as no. */
  async lacks(stamp: Stamp): Promise<boolean> {
    const reply = await this.#send('HMGET', RECORDS, 'stamp', 'timelines');
    if (reply === null) return false;
    const [last = null, ends = null] = reply as readonly (string | null)[];
    return !contains(parseStamp(last), ends, stamp);
  }

  /** See `confirmation.ts`. */
  async confirm(sync: string): Promise<void> {
    await this.#send('SREM', UNCONFIRMED, sync);
  }

  async tellStored(number: number): Promise<void> {
    await this.#send('CLIENT', 'SETNAME', STORED_PREFIX + number);
  }

  /** A later request connects again. */
  [Symbol.dispose](): void {
    this.#connection.abort();
    this.#connection = new AbortController();
    this.#admin = null;
  }

  async #send(...words: readonly string[]): Promise<unknown> {
    try {
      this.#admin ??= connectTo(this.#dyno.upstream, this.#login, this.#connection.signal);
      const reply = this.#admin.then((admin) => admin.send(...words));
      return await within(reply, ANSWER_MS, () => new Error('The primary does not answer'));
    } catch (error) {
      if (isReply(error, 'NOPERM')) return null;
      this[Symbol.dispose]();
      throw error;
    }
  }
}
