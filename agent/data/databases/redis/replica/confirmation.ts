/*
 * A follower streams as soon as a full sync is in its memory, while its disk still has the old data. Redis 7.0 cannot
 * tell the primary when that ends. So the primary adds a member to a set after each full sync, and the follower removes
 * it there once it has the data and the users on disk.
 */

import type { RedisAdmin } from '../redis-server.ts';
import { EVEN_IF_FULL, RECORDS, UNCONFIRMED } from './server-state.ts';

const REQUEST = `${EVEN_IF_FULL}
redis.call('DEL', KEYS[2])
redis.call('SADD', KEYS[2], ARGV[1])
redis.call('HSET', KEYS[1], 'requested', ARGV[1])`;

export async function requestConfirmation(admin: RedisAdmin, sync: string): Promise<void> {
  await admin.send('EVAL', REQUEST, '2', RECORDS, UNCONFIRMED, sync);
}
