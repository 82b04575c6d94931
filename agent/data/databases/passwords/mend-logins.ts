import type { DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import { createHash } from 'node:crypto';
import { PlatformError } from '../../../../src/errors.ts';
import type { AddonId } from '../../../../src/ids.ts';
import { addonOf, endLogin, existing, makeLogin, rolesOf } from '../postgres/postgres-roles.ts';
import { PostgresServer } from '../postgres/postgres-server.ts';
import { databasesOfUsers } from '../redis/redis-databases.ts';
import { RedisServer } from '../redis/redis-server.ts';
import { allowUser, disable, keepUsers, usersOf } from '../redis/redis.ts';
import type { Mending } from './mending-types.ts';

/** With older scripts, a dyno is up slightly before it has set its password. */
const EARLY_MS = 1_000;

const MENDERS: Readonly<Record<DatabaseEngine, (mending: Mending) => Promise<void>>> = {
  postgresql: mendRoles,
  redis: mendUsers,
  mysql: async (mending) => (await import('./mend-mysql-users.ts')).mendMysqlUsers(mending),
};

/** Gives each add-on on a server its wanted login, and ends its other logins and their sessions. Changes no data. */
export function mendLogins(engine: DatabaseEngine, mending: Mending): Promise<void> {
  return MENDERS[engine](mending);
}

/**
 * PostgreSQL listens before its script has set the administrator's password, or dropped the role of a former follower.
 * @param upAt when the dyno was up, by its host's clock
 */
export async function endEarlySessions(
  server: PostgresServer,
  upAt: number,
  signal: AbortSignal,
): Promise<void> {
  const sql = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE client_addr IS NOT NULL AND pid <> pg_backend_pid() AND backend_start < $1
      AND (usename = current_user OR usename IS NULL)`;
  await server.with(signal, (client) => client.query(sql, [new Date(upAt + EARLY_MS)]));
}

async function mendRoles({ url, here, wanted, signal }: Mending): Promise<void> {
  const server = new PostgresServer(url, here);
  const { rows } = await server.with(signal, (client) =>
    client.query<{ rolname: string }>('SELECT rolname FROM pg_roles'),
  );
  for (const addon of rows.flatMap(({ rolname }) => addonOf(rolname) ?? [])) {
    await server.alone(addon, signal, async (client) => {
      const login = wanted(addon);
      if (login === 'later' || login === 'unknown') return;
      const { owner, logins } = rolesOf(addon);
      const works = login !== 'none' && !(await isRefused(new PostgresServer(login.href, here), signal));
      const kept = works ? login.username : null;
      for (const role of await existing(client, logins)) if (role !== kept) await endLogin(client, role);
      // Also if it seems to work, because another failure can hide a wrong password.
      if (login !== 'none' && logins.includes(login.username))
        await makeLogin(client, owner, login.username, decodeURIComponent(login.password));
    });
  }
}

function isRefused(server: PostgresServer, signal: AbortSignal): Promise<boolean> {
  return server
    .with(signal, () => Promise.resolve(false))
    .catch((error: unknown) => error instanceof PlatformError && error.code === 'invalid_params');
}

/** Users are disabled instead of deleted, because their rules record whose data a database holds. */
function mendUsers({ url, here, wanted, signal }: Mending): Promise<void> {
  return new RedisServer(url, here).with(signal, async (admin) => {
    for (const [id, database] of await databasesOfUsers(admin)) {
      const rules = (await admin.send('ACL', 'LIST')) as readonly string[];
      const login = wanted(id as AddonId);
      if (login === 'later' || login === 'unknown') continue;
      const kept = login !== 'none' && rules.some((rule) => admits(rule, login)) ? login.username : null;
      const ended = usersOf(id as AddonId).filter((user) => user !== kept);
      await disable(admin, ended);
      if (login !== 'none' && kept === null)
        await allowUser(admin, login.username, decodeURIComponent(login.password), Number(database));
    }
    if (!(await keepUsers(admin))) throw new Error('it cannot save its users');
  });
}

function admits(rule: string, { username, password }: URL): boolean {
  const hash = createHash('sha256').update(decodeURIComponent(password)).digest('hex');
  return rule.startsWith(`user ${username} on `) && rule.includes(`#${hash}`);
}
