/*
 * A follower streams as soon as a full sync is in its memory, while its disk still has the old data. Redis 7.0 cannot
 * tell the primary when that ends. So the primary adds a member to a set after each full sync, and the follower removes
 * it there once it has the data and the users on disk.
 */

import { addAbortSignal } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { ReplicaDyno } from '../../../../src/interfaces/replicas.ts';
import { BOOKS_DATABASE } from '../redis-databases.ts';
import type { RedisAdmin } from '../redis-server.ts';
import { EVEN_IF_FULL, RECORDS, UNCONFIRMED } from './server-state.ts';
import type { Login } from './users.ts';

const CONFIRM_MS = 10_000;

const REQUEST = `${EVEN_IF_FULL}
redis.call('DEL', KEYS[2])
redis.call('SADD', KEYS[2], ARGV[1])
redis.call('HSET', KEYS[1], 'requested', ARGV[1])`;

const CONFIRM = `"$(command -v redis-cli || command -v valkey-cli)" -h "$PRIMARY_HOST" -p "$PRIMARY_PORT" --user "$FOLLOWER" -n ${BOOKS_DATABASE} SREM ${UNCONFIRMED} "$SYNC" 2>&1`;

export async function requestConfirmation(admin: RedisAdmin, sync: string): Promise<void> {
  await admin.send('EVAL', REQUEST, '2', RECORDS, UNCONFIRMED, sync);
}

/** Runs in the dyno, because `upstream` is an address for dynos. */
export async function confirm(dyno: ReplicaDyno, login: Login, sync: string): Promise<void> {
  const env = {
    PRIMARY_HOST: dyno.upstream.host,
    PRIMARY_PORT: String(dyno.upstream.port),
    FOLLOWER: login.user,
    REDISCLI_AUTH: login.password,
    SYNC: sync,
  };
  const { stdio } = await dyno.exec({ command: CONFIRM, env, tty: null });
  const said = await text(addAbortSignal(AbortSignal.timeout(CONFIRM_MS), stdio));
  if (!/^[01]$/m.test(said)) throw new Error(said.trim());
}
