import { expect, test } from 'vitest';
import { adoptLocale } from '../../agent/databases/postgres/postgres-databases.ts';
import { rolesOf } from '../../agent/databases/postgres/postgres-roles.ts';
import { DEFAULT_LOCALE } from '../../src/databases/postgres-locale.ts';
import { addonId } from '../ledger/addon-builders.ts';

test.for([
  ['never', true],
  ['before', false],
  ['by a superuser', false],
  ['meanwhile', false],
] as const)('a database that was used %s is replaced for another locale: %s', async ([used, isReplaced]) => {
  const sent: string[] = [];
  const query = async (sql: string) => {
    sent.push(sql);
    const isFound =
      sql.includes('server_version_num') ||
      (sql.includes('pg_proc') && used === 'by a superuser') ||
      (sql.includes('pg_shdepend') && used === (sent.join().includes('RENAME') ? 'meanwhile' : 'before'));
    return { rows: isFound ? [{ hasProviders: true }] : [] };
  };
  const connect = (_name: string, _signal: AbortSignal, work: (client: object) => unknown) =>
    work({ query, escapeLiteral: String });
  const server = { url: new URL('postgres://server.invalid'), alone: connect, inside: connect };
  await adoptLocale(server as never, rolesOf(addonId(1)).owner, DEFAULT_LOCALE, new AbortController().signal);
  expect(sent.includes('COMMIT')).toBe(isReplaced);
});
