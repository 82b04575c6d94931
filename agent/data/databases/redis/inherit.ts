import { databaseIn } from '../../../../src/data/databases/redis/database-zero.ts';
import type { AddonId } from '../../../../src/ids.ts';
import { claimAlone, databaseOf, databasesOfUsers, handOver } from './redis-databases.ts';
import type { RedisAdmin } from './redis-server.ts';
import { allowUser, usersOf } from './redis.ts';

/**
 * Lets an add-on into its server, after a restore has brought the files of another one. It gets the keys of that
 * server's only add-on, in the database that its own URL names. A repeat finishes an interrupted call.
 */
export async function inherit(
  admin: RedisAdmin,
  heir: AddonId,
  login: URL,
  mayInherit: (former: AddonId) => boolean,
): Promise<void> {
  const database = databaseIn(login);
  const [former, ...others] = await databasesOfUsers(admin);
  if (others.length > 0 || former?.[0] === heir) return;
  if (former === undefined) await claimAlone(admin, heir, Number(database));
  else {
    const from = { id: former[0] as AddonId, database: former[1] };
    if (!mayInherit(from.id)) return;
    if ((await databaseOf(admin, heir)) === null) await handOver(admin, from, { id: heir, database });
    await admin.send('ACL', 'DELUSER', ...usersOf(from.id));
  }
  if ((await databaseOf(admin, heir)) === database)
    await allowUser(admin, login.username, decodeURIComponent(login.password), Number(database));
}
