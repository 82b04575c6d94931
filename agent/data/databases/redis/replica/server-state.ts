import {
  parseReplicationInfo,
  type ReplicationInfo,
} from '../../../../../src/data/databases/redis/replication-info.ts';
import { parseStamp, type Stamp } from '../../../../../src/data/databases/redis/stamps.ts';
import type { RedisAdmin } from '../redis-server.ts';

/** A hash in the database of Kith's records. It reaches the follower in order with the apps' writes. */
export const RECORDS = 'kith:replication';
/** A set with the full sync that the follower has yet to confirm. */
export const UNCONFIRMED = 'kith:unconfirmed';
/** Starts a script that must also work on a full server, which rejects both plain writes and MULTI. */
export const EVEN_IF_FULL = '#!lua flags=allow-oom';

export type ServerState = ReplicationInfo & {
  readonly isComplete: boolean;
  readonly stamp: Stamp;
  /** Redis syncs its file at least each second, and is not doing so now. */
  readonly isBetweenFsyncs: boolean;
  readonly usersVersion: string | null;
  /** The last full sync for which the primary requested a confirmation. */
  readonly requested: string | null;
  readonly isConfirmed: boolean;
  readonly followersNeeded: number;
};

/** Reads `INFO` last, so that `isOnDisk` covers the data from which the records came. */
export async function readState(admin: RedisAdmin): Promise<ServerState> {
  const [records, unconfirmed, setting, fsync, text] = await Promise.all([
    admin.send('HMGET', RECORDS, 'incomplete', 'users-version', 'requested', 'stamp'),
    // Unlike EXISTS, this counts as a use, which protects the key from eviction.
    admin.send('SCARD', UNCONFIRMED),
    admin.send('CONFIG', 'GET', 'min-replicas-to-write'),
    admin.send('CONFIG', 'GET', 'appendfsync'),
    admin.send('INFO', 'server', 'memory', 'errorstats', 'persistence', 'stats', 'replication'),
  ]);
  const [incomplete, usersVersion = null, requested = null, stamp = null] = records as readonly (
    | string
    | null
  )[];
  const info = parseReplicationInfo(String(text));
  return {
    ...info,
    isComplete: incomplete === null && !info.isPartial,
    stamp: parseStamp(stamp),
    isBetweenFsyncs: info.isOnDisk && !info.isFsyncing && (fsync as readonly string[])[1] !== 'no',
    usersVersion,
    requested,
    isConfirmed: unconfirmed === 0,
    followersNeeded: Number((setting as readonly string[])[1]),
  };
}

/** Whether Redis answered with the error `code`. */
export function isReply(error: unknown, code: string): boolean {
  return error instanceof Error && error.message.startsWith(`${code} `);
}
