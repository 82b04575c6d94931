import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { planSwap, type Contents } from '../../../src/data/databases/mysql/plan-swap.ts';
import { grantPattern, parseClientError, parseRows } from '../../../src/data/databases/mysql/sql-text.ts';
import { parseObject } from '../../../src/data/databases/mysql/stored-objects.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import { varsOf } from '../../../src/ledger/addons/attachments.ts';
import { mysqlAttachmentNames, mysqlVars } from '../../../src/lib/databases/mysql-vars.ts';

const object = (type: string, name: string, table: string | null = null) => ({
  type,
  name,
  table,
  sql: '',
  settings: {},
});
const contents = (tables: readonly string[], ...objects: Contents['objects']): Contents => ({
  tables: tables.map((name) => ({ name, type: 'BASE TABLE', engine: 'InnoDB' })),
  objects,
  brokenViews: [],
});

test('a swap replaces what has the same name, whether table or view, and only a reset drops the rest', () => {
  const [ofA, ofB, view, routine] = [
    object('TRIGGER', 'x', 'a'),
    object('TRIGGER', 'y', 'b'),
    object('VIEW', 'v'),
    object('FUNCTION', 'f'),
  ];
  const present = contents(['a', 'b', 'c'], ofA, ofB, view, routine);
  const loaded = contents(['a', 'v'], object('VIEW', 'c'));
  expect(planSwap(present, loaded, false)).toEqual({
    outgoing: ['a', 'c'],
    incoming: ['a', 'v'],
    lacked: ['b'],
    droppedBefore: [ofA, view],
    droppedAfter: [],
  });
  expect(planSwap(present, loaded, true)).toMatchObject({
    outgoing: ['a', 'b', 'c'],
    droppedBefore: [ofA, ofB, view],
    droppedAfter: [routine],
  });
  expect(() => planSwap(present, contents(['a'], object('TRIGGER', 'y', 'a')), false)).toThrow(
    '"b" that stays',
  );
});

test("an object loses its definer and its database's name, but a text keeps that name", () => {
  const sql =
    "CREATE DEFINER=`a``b`@`%` TRIGGER shop.t BEFORE INSERT ON `shop`.`u` FOR EACH ROW SET NEW.a = ' shop.org'";
  expect(
    parseObject(
      object('TRIGGER', 't', 'u'),
      ['t', 'ANSI_QUOTES,NO_AUTO_CREATE_USER', sql, 'latin1', 'latin1_bin'],
      'shop',
    ),
  ).toMatchObject({
    sql: "CREATE TRIGGER t BEFORE INSERT ON `u` FOR EACH ROW SET NEW.a = ' shop.org'",
    settings: { sql_mode: 'ANSI_QUOTES', collation_connection: 'latin1_bin' },
  });
});

test("quotes a GRANT's database, and reads the client's rows and errors", () => {
  expect(grantPattern('a_b%`')).toBe('`a\\_b\\%```');
  expect(parseRows('a\\tb\t\\\\n\n\n')).toEqual([['a\tb', '\\n'], ['']]);
  expect(
    parseClientError('mysql: [Warning] unknown option\nERROR 1062 (23000) at line 9000: Duplicate\n'),
  ).toEqual({ number: 1062, line: 9000, message: 'Duplicate' });
});

test("only an app's main database sets the vars of frameworks", () => {
  const addon = {
    service: 'kith-mysql',
    prefix: 'DATABASE',
    config: new Map([['DATABASE_URL', null]]),
  } as unknown as Addon;
  const names = (asked: string) =>
    varsOf(addon, [{ name: mysqlAttachmentNames(asked)[0] ?? '' }]).map(({ name }) => name);
  const vars = mysqlVars(new URL('mysql://u:p%40@kith.internal:5001/d'));
  expect(vars).toMatchObject({
    DB_HOST: 'kith.internal',
    DB_PASSWORD: 'p@',
    WORDPRESS_DB_HOST: 'kith.internal:5001',
  });
  expect(names('mysql')).toEqual(['DATABASE_URL', ...Object.keys(vars)]);
  expect(['jawsdb:kitefin', 'jawsdb-maria', 'cleardb'].flatMap(names)).toEqual([
    'JAWSDB_URL',
    'JAWSDB_MARIA_URL',
    'CLEARDB_DATABASE_URL',
  ]);
});

test.each([
  ['mysql://u:p@h:1/d', 'trilogy://u:p@h:1/d'],
  ['postgres://u:p@h:1/d', 'postgres://u:p@h:1/d'],
])("a Ruby app's profile turns %s into %s", (DATABASE_URL, expected) => {
  const profile = join(import.meta.dirname, '../../../buildpacks/ruby/lib/mysql-profile.sh');
  const env = { ...process.env, DATABASE_URL, KITH_MYSQL_ADAPTER: 'trilogy' };
  expect(
    spawnSync('bash', ['-c', '. "$0"; printenv DATABASE_URL', profile], { env, encoding: 'utf8' }).stdout,
  ).toBe(`${expected}\n`);
});
