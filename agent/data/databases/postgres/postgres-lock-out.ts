import { Readable } from 'node:stream';
import { postgresEnvironment } from '../../../../src/data/databases/postgres-environment.ts';
import type { AddonId } from '../../../../src/ids.ts';
import { rolesOf } from './postgres-roles.ts';
import type { ServerDyno } from '../server-dyno.ts';
import { startTool } from './postgres-tools.ts';

const PSQL = ['--no-psqlrc', '--no-password', '--quiet', '--set=ON_ERROR_STOP=1', '--file=-'];

/** Disables the add-ons' logins and ends their sessions. Runs inside the dyno, because no router may lead there yet. */
export async function lockOutLogins(
  dyno: ServerDyno,
  admin: URL,
  addons: readonly AddonId[],
  signal: AbortSignal,
): Promise<void> {
  const logins = `ANY ('{${addons.flatMap((addon) => rolesOf(addon).logins).join(',')}}')`;
  // PostgreSQL reads the password first and checks LOGIN last, so an app could get in just as its role opens for the load.
  const script = `
    SELECT format('ALTER ROLE %I NOLOGIN PASSWORD NULL', rolname) FROM pg_roles WHERE rolname = ${logins} \\gexec
    SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = ${logins};
  `;
  using psql = await startTool(dyno, ['psql', PSQL, postgresEnvironment(admin)], signal);
  await psql.consume(Readable.from([Buffer.from(script)]));
}
