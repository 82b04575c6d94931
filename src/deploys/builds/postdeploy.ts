import type { App } from '../../ledger/apps/app-types.ts';
import { newestReleases } from '../../ledger/releases/release-history.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';

const DATABASE_KEY =
  /(?:^|_)(?:DATABASE|DB|DATASOURCE|PG|POSTGRES(?:QL)?|MYSQL|MARIADB|MONGO(?:DB)?|REDIS)_?(?:URL|URI|DSN|HOST(?:NAME)?|CONNECTION_STRING)$/i;
const DATABASE_URL =
  /^(?:jdbc:|(?:postgres(?:ql)?|postgis|mysql2?|mariadb|mongodb|rediss?|valkeys?|mssql|sqlserver|libsql|neo4j|bolt)(?:\+\w+)?:\/\/)/i;

/**
 * Whether no code was released successfully before.
 * @param release the deploy's release, once it exists. It must be the current one
 */
export function isFirstDeploy(app: App, release?: Release): boolean {
  // An imported app was first deployed elsewhere. Its script would seed the real data again.
  if (app.imported !== null) return false;
  if (release !== undefined && app.current !== release.id) return false;
  return !newestReleases(app).some(
    ({ id, slug, status, number }) =>
      id !== release?.id &&
      slug !== null &&
      status === 'succeeded' &&
      number <= (release?.number ?? Infinity),
  );
}

/** Whether a config var looks like the address of a database. */
export function namesDatabase(key: string, value: string): boolean {
  return value !== '' && (DATABASE_KEY.test(key) || DATABASE_URL.test(value));
}

export function postdeployByHand({ name }: Pick<App, 'name'>, script: string): string {
  return `kith run -a ${name} ${shellQuote(script)}`;
}
