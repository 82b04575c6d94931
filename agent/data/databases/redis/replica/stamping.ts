import { randomBytes } from 'node:crypto';
import {
  positionOf,
  storedNumber,
  withEnd,
  withSample,
  writeStamp,
  type Samples,
} from '../../../../../src/data/databases/redis/stamps.ts';
import type { RedisAdmin } from '../redis-server.ts';
import { EVEN_IF_FULL, RECORDS, type ServerState } from './server-state.ts';
import { STORED_PREFIX } from './upstream.ts';

/** Every second step of a steady driver. */
const STAMP_MS = 900;
/** Listing thousands of clients takes milliseconds, and an older follower is never among them. */
const SEARCH_MS = 5_000;

const STAMP = `${EVEN_IF_FULL}
if ARGV[2] then redis.call('HSET', KEYS[1], 'timelines', ARGV[2]) end
redis.call('HSET', KEYS[1], 'stamp', ARGV[1])`;

/** Stamps a primary's data, and finds the last stamp on both disks. See `src/data/databases/redis/stamps.ts`. */
export class Stamping {
  readonly #admin: RedisAdmin;
  #timeline: string | null = null;
  #hadFollower = false;
  /** Remembered, because an admin's FLUSHALL deletes the stamp. */
  #number = 0;
  #stampsAt = 0;
  #samples: Samples = [];
  #followerStored = 0;
  #followerClient: string | null = null;
  #searchesAt = 0;

  constructor(admin: RedisAdmin) {
    this.#admin = admin;
  }

  /** Writes nothing unless the data has changed since the last stamp. */
  async stamp({ stamp, runId, changes, follower, isBetweenFsyncs }: ServerState): Promise<void> {
    const now = performance.now();
    if (isBetweenFsyncs) this.#samples = withSample(this.#samples, stamp.number, now);
    // This host may have gone back to a snapshot that includes its memory.
    if (this.#hadFollower && follower === null) this.#timeline = null;
    if (follower === null) this.#followerStored = 0;
    this.#hadFollower = follower !== null;
    this.#number = Math.max(this.#number, stamp.number);
    if (stamp.changes === `${runId}-${changes}` || now < this.#stampsAt) return;
    this.#stampsAt = now + STAMP_MS;
    const timeline = (this.#timeline ??= randomBytes(6).toString('hex'));
    const ends = timeline === stamp.timeline ? [] : [withEnd(await this.#ends(), stamp)];
    const next = { timeline, number: this.#number + 1, changes: `${runId}-${changes + 1 + ends.length}` };
    await this.#admin.send('EVAL', STAMP, '1', RECORDS, writeStamp(next), ...ends);
  }

  /** The position that this server and the follower with the login `user` have on disk, or 0. */
  async confirmed(user: string): Promise<number> {
    const stored = storedNumber(this.#samples);
    if (this.#followerStored < stored) await this.#hear(user);
    return positionOf(Math.min(stored, this.#followerStored), false);
  }

  async #ends(): Promise<string | null> {
    return (await this.#admin.send('HGET', RECORDS, 'timelines')) as string | null;
  }

  async #hear(user: string): Promise<void> {
    const known = this.#followerClient;
    if (known === null && performance.now() < this.#searchesAt) return;
    this.#searchesAt = performance.now() + SEARCH_MS;
    const clients = await this.#admin.send(
      'CLIENT',
      'LIST',
      ...(known === null ? ['TYPE', 'normal'] : ['ID', known]),
    );
    const line = String(clients)
      .split('\n')
      .findLast((each) => each.includes(` user=${user} `));
    const [, id = null, stored] =
      new RegExp(`^id=(\\d+) .* name=${STORED_PREFIX}(\\d+) `).exec(line ?? '') ?? [];
    this.#followerClient = id;
    if (stored !== undefined) this.#followerStored = Number(stored);
  }
}
