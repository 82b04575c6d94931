import { readScript } from '../../../../outside/read-script.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AddonId } from '../../../../src/ids.ts';
import type { RedisAdmin } from './redis-server.ts';

/**
 * Database 1 holds the hash that maps add-ons to databases, because no add-on user may select it. Database 0 is never
 * assigned on a shared server (`src/data/databases/redis/database-zero.ts`).
 */
export const BOOKS_DATABASE = '1';
const BOOKS = 'kith:databases';
export const FIRST_DATABASE = 2;
const NO_ROOM = -1;
const NOT_SHARED = -2;

const CLAIM = readScript(import.meta.dirname, 'claim-database.lua', { NO_ROOM, NOT_SHARED, BOOKS_DATABASE });

const UUID_PARTS = /^(.{8})(.{4})(.{4})(.{4})(.{12})$/;

/**
 * Returns the add-on's database, assigning one if needed.
 * @throws PlatformError `invalid_params` if all are taken, or another add-on has database 0
 */
export async function claim(admin: RedisAdmin, uuid: AddonId): Promise<number> {
  // A full server rejects the script.
  const known = await databaseOf(admin, uuid);
  if (known !== null) return Number(known);
  const [, count = '16'] = (await admin.send('CONFIG', 'GET', 'databases')) as readonly string[];
  const users = await databasesOfUsers(admin);
  await admin.send('SELECT', BOOKS_DATABASE);
  const range = [String(FIRST_DATABASE), count];
  const found = Number(await admin.send('EVAL', CLAIM, '1', BOOKS, uuid, ...range, ...[...users].flat()));
  if (found === NOT_SHARED)
    throw new PlatformError(
      'invalid_params',
      'Cannot share the Redis server: another add-on has its database 0',
      {
        hint: 'A new add-on needs a host with room for another server. See `kith peers`',
      },
    );
  if (found !== NO_ROOM) return found;
  throw new PlatformError(
    'invalid_params',
    `The Redis server has no free database: it has ${count}, of which add-ons can use ${Number(count) - FIRST_DATABASE}`,
    { hint: "Destroy an add-on, or raise `databases` in the server's config file" },
  );
}

/** Gives the add-on this database, if it is empty and the server has no other add-on. Of two that try at once, one wins. */
export async function claimAlone(admin: RedisAdmin, uuid: AddonId, database: number): Promise<boolean> {
  if ((await databasesOfUsers(admin)).keys().some((other) => other !== uuid)) return false;
  await admin.send('SELECT', BOOKS_DATABASE);
  const range = [String(database), String(database + 1)];
  return Number(await admin.send('EVAL', CLAIM, '1', BOOKS, uuid, ...range)) >= 0;
}

type Place = { readonly id: AddonId; readonly database: string };

/** Moves one add-on's keys and record to another, all at once. */
export async function handOver(admin: RedisAdmin, from: Place, to: Place): Promise<void> {
  await admin.send('SELECT', BOOKS_DATABASE);
  await admin.send('MULTI');
  await admin.send('SWAPDB', from.database, to.database);
  await admin.send('HDEL', BOOKS, from.id);
  await admin.send('HSET', BOOKS, to.id, to.database);
  await admin.send('EXEC');
}

export async function assign(admin: RedisAdmin, uuid: AddonId, database: string): Promise<void> {
  await admin.send('SELECT', BOOKS_DATABASE);
  await admin.send('HSET', BOOKS, uuid, database);
}

/** Maps add-on ids to databases according to the server's ACL. */
export async function databasesOfUsers(admin: RedisAdmin): Promise<ReadonlyMap<string, string>> {
  const lines = (await admin.send('ACL', 'LIST')) as readonly string[];
  return new Map(
    lines.flatMap((line): readonly (readonly [string, string])[] => {
      const [, hex = '', database] = /^user kith_([0-9a-f]{32})_[ab] .*\+select\|(\d+)/.exec(line) ?? [];
      return database === undefined ? [] : [[hex.replace(UUID_PARTS, '$1-$2-$3-$4-$5'), database]];
    }),
  );
}

/** The add-on's database, or null if none is assigned. */
export async function databaseOf(admin: RedisAdmin, uuid: AddonId): Promise<string | null> {
  const users = await databasesOfUsers(admin);
  await admin.send('SELECT', BOOKS_DATABASE);
  const database = (await admin.send('HGET', BOOKS, uuid)) ?? users.get(uuid);
  return typeof database === 'string' ? database : null;
}

/** Removes the add-on's users, then empties and frees its database. */
export async function release(
  admin: RedisAdmin,
  uuid: AddonId,
  endUsers: () => Promise<unknown>,
): Promise<void> {
  const database = await databaseOf(admin, uuid);
  await endUsers();
  if (database === null) return;
  await admin.send('SELECT', database);
  await admin.send('FLUSHDB', 'ASYNC');
  await admin.send('SELECT', BOOKS_DATABASE);
  await admin.send('HDEL', BOOKS, uuid);
}
