/*
 * The built-in database providers use servers that an admin configures. Names and passwords derive from the add-on's id
 * (`agent/data/databases/secret-maker.ts`), so a repeated request gives the same result.
 *
 * A server started by `kith providers:run` is an ordinary app that the agent sets up
 * (`agent/data/databases/setup/agent-servers.ts`). Its source is in `services/`, its data is on a volume, and its address is an
 * internal port on `kith.internal` (`agent/data/databases/address-here.ts`). `services/postgresql/start` locks the volume while
 * any server process is alive, because pid files are meaningless across containers.
 *
 * Dumps stream through `agent/data/databases/postgres/postgres-programs.ts` and `agent/api/resources/addon-data.ts`. `pg_dump` and
 * `pg_restore` run in the server's dyno if Kith runs the server (`agent/data/databases/server-dyno.ts`), and otherwise on the
 * host (`agent/data/databases/postgres/postgres-tools.ts`). MySQL has no driver: all its SQL goes through the client in the server's
 * dyno (`agent/data/databases/mysql/mysql-session.ts`).
 */

import type { BuiltInProvider, ProviderSettings } from '../../../src/interfaces/addon-provider.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { addressHere } from './address-here.ts';
import { Postgresql } from './postgres/postgresql.ts';
import { Redis } from './redis/redis.ts';
import { secretMaker } from './secret-maker.ts';
import { serverDynoAt } from './server-dyno.ts';
import { extraServerUrl } from './redis/extra-server-url.ts';
import { mysqlProvider } from './mysql/mysql.ts';

/** @param internalHost the address where this peer's router listens for internal ports */
export function databaseProviders(
  localPeer: LocalPeer,
  internalHost: string,
): (settings: ProviderSettings) => readonly BuiltInProvider[] {
  const secretFor = secretMaker(localPeer);
  const here = addressHere(internalHost);
  return (settings) => [
    new Postgresql(settings, secretFor, here, serverDynoAt(localPeer)),
    new Redis(settings, secretFor, here, (uuid, url) => extraServerUrl(localPeer, uuid, url)),
    mysqlProvider(settings, secretFor, serverDynoAt(localPeer)),
  ];
}
