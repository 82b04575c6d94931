import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { adoptLocale } from '../../../agent/data/databases/postgres/postgres-databases.ts';
import { rolesOf } from '../../../agent/data/databases/postgres/postgres-roles.ts';
import { inherit } from '../../../agent/data/databases/redis/inherit.ts';
import { claimAlone, release } from '../../../agent/data/databases/redis/redis-databases.ts';
import { replayDump } from '../../../agent/data/databases/redis/redis-replay.ts';
import { DEFAULT_LOCALE } from '../../../src/data/databases/postgres-locale.ts';
import { DUMP_START } from '../../../src/data/databases/redis-dump.ts';
import { addonId } from '../../ledger/addon-builders.ts';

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

/** A Redis server on which each of these add-ons has the database with its number. */
function redisWith(...addons: number[]) {
  const users = addons.map((n) => `user kith_${addonId(n).replaceAll('-', '')}_a on +select|${n}`);
  const sent: string[] = [];
  const send = async (...words: readonly unknown[]) => {
    sent.push(words.map(String).join(' '));
    return words[0] === 'ACL' ? users : null;
  };
  return { sent, admin: { send, sendBytes: send } };
}

test("Redis empties only the add-on's own database, and before another can get it", async () => {
  const { admin, sent } = redisWith(2, 3);
  const destroy = (n: number) => release(admin, addonId(n), () => admin.send('end users'));
  await destroy(4);
  expect(sent.at(-1)).toBe('end users');
  await destroy(3);
  expect(sent.slice(-5)).toEqual([
    'end users',
    'SELECT 3',
    'FLUSHDB ASYNC',
    'SELECT 1',
    `HDEL kith:databases ${addonId(3)}`,
  ]);
});

test('an add-on takes over neither a shared Redis server nor data on it', async () => {
  const { admin, sent } = redisWith(2, 3);
  expect(await claimAlone(admin, addonId(4), 0)).toBe(false);
  await inherit(admin, addonId(4), new URL('redis://server.invalid'), () => true);
  expect(sent).toEqual(['ACL LIST', 'ACL LIST']);
});

test.for([
  ['another file', 'header is invalid', []],
  [DUMP_START, 'unexpected command', ['FLUSHDB']],
] as const)(
  'a Redis dump needs its header, and may only write keys: %s',
  async ([header, reason, expected]) => {
    const { admin, sent } = redisWith();
    const dump = Buffer.from(
      `*2\r\n$4\r\nECHO\r\n$${header.length}\r\n${header}\r\n*1\r\n$8\r\nFLUSHALL\r\n`,
    );
    await expect(replayDump(admin, Readable.from([dump]))).rejects.toThrow(reason);
    expect(sent).toEqual(expected);
  },
);
