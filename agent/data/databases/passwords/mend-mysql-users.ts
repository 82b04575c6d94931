import { closeSql, loginOf, openSql, toolsIn } from '../mysql/mysql-databases.ts';
import { MysqlSession } from '../mysql/mysql-session.ts';
import { addonOf, rolesOf } from '../postgres/postgres-roles.ts';
import type { Mending } from './mending-types.ts';

/** Users are locked instead of dropped, because views and triggers run with their rights. */
export async function mendMysqlUsers({ url, dyno, wanted, signal }: Mending): Promise<void> {
  using admin = await MysqlSession.open(toolsIn(dyno, loginOf(new URL(url))), signal);
  const users = await admin.query(
    "SELECT User, authentication_string FROM mysql.user WHERE Host = '%';",
    signal,
  );
  const hashes = new Map(users.map(([user = '', hash = '']) => [user, hash]));
  for (const addon of new Set(
    [...hashes.keys()].flatMap((user) => addonOf(user.replace(/_[ab]$/, '')) ?? []),
  )) {
    const login = wanted(addon);
    if (login === 'later' || login === 'unknown') continue;
    const { logins } = rolesOf(addon);
    const own = login !== 'none' && logins.includes(login.username) ? loginOf(login) : null;
    const opening = own === null ? '' : openSql(own.user, own.password);
    // Sessions go on only if they have used the wanted password.
    const kept = own !== null && opening.includes(`'${hashes.get(own.user)}'`) ? own.user : null;
    await admin.query(`${closeSql(logins.filter((user) => user !== kept))}${opening}`, signal);
  }
}
