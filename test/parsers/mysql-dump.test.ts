import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { crc32, deflateRawSync, gzipSync, zstdCompressSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { unpacked } from '../../outside/unpacked.ts';
import { checkDump, readDump, type DumpOptions } from '../../src/data/databases/mysql/read-dump.ts';
import { parseTarget, replacementFor } from '../../src/data/databases/mysql/target.ts';
import { chunksOf, cuts, damaged, orRefusal, SEEDED, textOf } from './inputs.ts';

const targetOf = (version: string, names: string) =>
  parseTarget([[version], ...names.split(' ').map((name) => [`utf8mb4_${name}`, 'utf8mb4'])]);
const MARIADB = targetOf('10.11.6-MariaDB', 'bin nopad_bin uca1400_nopad_ai_ci uca1400_german2_nopad_ai_ci');
const OLD_MARIADB = targetOf('10.5.1-MariaDB', 'bin nopad_bin unicode_520_nopad_ci swedish_ci');
const MYSQL = targetOf('8.4.2', 'bin 0900_bin 0900_ai_ci sv_0900_ai_ci general_ci');
const REAL = readFileSync(join(import.meta.dirname, '../fixtures/mysql/mysql-8.4.sql'));
const FEW = { ...SEEDED, numRuns: SEEDED.numRuns / 4 };

async function read(chunks: readonly Buffer[], options: DumpOptions = {}, heldBytesMax?: number) {
  const dump = readDump(unpacked(Readable.from(chunks)), { target: MARIADB, ...options }, heldBytesMax);
  const sql = (await buffer(dump.sql)).toString('latin1');
  return {
    sql: sql.replace(/SET FOREIGN_KEY_CHECKS=0 \S+ /, '').replace(/\s+COMMIT \S+\n$/, ''),
    ...dump.report(),
  };
}
const sqlOf = async (text: string | Buffer, options?: DumpOptions) =>
  (await read([Buffer.from(text)], options)).sql;

/** @param streams whether the sizes follow the data, as when a program writes to a pipe */
function zipOf(files: Record<string, Buffer>, streams = false): Buffer {
  const words = (...values: number[]) => Buffer.from(new Uint32Array(values).buffer);
  const entries = Object.entries(files).flatMap(([name, content]) => {
    const data = deflateRawSync(content);
    const sizes = words(crc32(content), data.length, content.length);
    const start = Buffer.from([0x50, 0x4b, 3, 4, 20, 0, streams ? 8 : 0, 0, 8, 0, 0, 0, 0, 0]);
    const header = [start, streams ? words(0, 0, 0) : sizes, words(name.length), Buffer.from(name)];
    return [...header, data, ...(streams ? [words(0x08074b50), sizes] : [])];
  });
  return Buffer.concat([...entries, words(0x02014b50), Buffer.alloc(60)]);
}

test("a dump of MySQL 8 keeps its lines and rows, and loses the old server's parts", async () => {
  const { sql, ...report } = await read([REAL]);
  const lines = sql.split('\n');
  for (const [at, line] of REAL.toString('latin1').split('\n').entries())
    if (/^(?:INSERT|DELIMITER|CREATE TABLE)| COMMENT /.test(line)) expect(lines[at]).toBe(line);
  expect(sql).not.toMatch(/GTID|LOG_BIN|CREATE DATABASE|^USE|`root`|[=] ?utf8mb4_0900|shop\.orders/m);
  expect(report).toEqual({
    tables: ['customers', "odd;'name", 'orders'],
    hasRows: true,
    warnings: ['The server lacks the collation utf8mb4_0900_ai_ci, so Kith used utf8mb4_uca1400_nopad_ai_ci'],
  });
});

test.each([
  ['utf8mb4_0900_ai_ci', MARIADB, 'utf8mb4_uca1400_nopad_ai_ci'],
  ['utf8mb4_de_pb_0900_ai_ci', MARIADB, 'utf8mb4_uca1400_german2_nopad_ai_ci'],
  ['utf8mb4_0900_bin', MARIADB, 'utf8mb4_nopad_bin'],
  ['utf8mb4_0900_ai_ci', OLD_MARIADB, 'utf8mb4_unicode_520_nopad_ci'],
  ['utf8mb4_0900_as_cs', OLD_MARIADB, 'utf8mb4_nopad_bin'],
  ['utf8mb4_sv_0900_ai_ci', OLD_MARIADB, 'utf8mb4_swedish_ci'],
  ['utf8mb4_uca1400_ai_ci', MYSQL, 'utf8mb4_0900_ai_ci'],
  ['utf8mb4_uca1400_nopad_ai_ci', MYSQL, 'utf8mb4_0900_ai_ci'],
  ['utf8mb4_uca1400_swedish_ai_ci', MYSQL, 'utf8mb4_sv_0900_ai_ci'],
  ['utf8mb4_general_nopad_ci', MYSQL, 'utf8mb4_general_ci'],
  ['utf8mb4_0900_ai_ci', MYSQL, null],
  ['utf8mb4_klingon_ci', MYSQL, null],
])('replaces the collation %s (%#)', (name, target, replacement) => {
  expect(replacementFor(name, target)).toBe(replacement);
});

test.each([
  ['/*M!999999\\- enable the sandbox mode */ \nDO 1;', '\nDO 1;'],
  ['mysqldump: [Warning] Using a password is insecure.\r\nuse shop\r\nDO 1;\r\n', '\n\nDO 1;'],
  ['\uFEFFDO 1;\r\nDELIMITER ;;\r\nDO 2;;\r\n', 'DO 1;\nDELIMITER ;;\nDO 2;;'],
  ["SET sql_mode='NO_AUTO_CREATE_USER,ANSI_QUOTES';", "SET sql_mode='ANSI_QUOTES';"],
  ["CREATE DEFINER = 'a'@'%' VIEW v AS SELECT definer = 1;", 'CREATE    VIEW v AS SELECT definer = 1;'],
  [
    'USE a;DO 1;\nDELIMITER $$\nUSE a$$\nSET @a=@@GLOBAL.x, b=1$$',
    'DO 1;\nDELIMITER $$\n\nSET @a=@@GLOBAL.x, b=1$$',
  ],
  ['CREATE DEFINER=user@10.0.0.1 EVENT e;', 'CREATE  EVENT e;'],
  [
    "CREATE USER x;\nGRANT ALL ON *.* TO x;\nSET GLOBAL a=1;\nCHANGE MASTER TO a='b';\nDO 1;",
    '\n\n\n\nDO 1;',
  ],
  ["INSERT INTO shop.t VALUES ('shop.t', \\N);", "INSERT INTO t VALUES ('shop.t', \\N);"],
  [
    'USE a;DROP TABLE a;CREATE TABLE a (id int) ENGINE=Aria PAGE_CHECKSUM=1;CREATE VIEW v AS SELECT a.id, a.a.id FROM a.a;',
    'DROP TABLE a;CREATE TABLE a (id int) ENGINE=InnoDB ;CREATE VIEW v AS SELECT a.id, a.id FROM a;',
  ],
  [
    'CREATE TABLE t (a int);CREATE TABLE IF NOT EXISTS t (a int);',
    'DROP TABLE IF EXISTS t ; DROP VIEW IF EXISTS t ; CREATE TABLE t (a int);CREATE TABLE IF NOT EXISTS t (a int);',
  ],
])('adapts %j', async (given, expected) => {
  expect(await sqlOf(given, { target: MYSQL })).toBe(expected);
});

test.each<[string | Buffer, RegExp]>([
  ['', /is empty/],
  ['-- nothing\n', /is empty/],
  ['USE a;\nDO 1;\nUSE `b`;\nCREATE DATABASE c;', /several databases: a, b, c$/],
  [
    ['a', 'b'].map((name) => `-- Host: x    Database: ${name}\nCREATE TABLE t (id INT);\n`).join(''),
    /several databases: a, b$/,
  ],
  ["DO 1;\nINSERT INTO t VALUES ('a;\n", /cut off: it ends inside the statement that begins at line 2/],
  ['-- Adminer 4.8.1 MySQL 8.0.30 dump\nDO 1;\n', /cut off/],
  ['--\n-- PostgreSQL database dump\n--\n', /PostgreSQL/],
  ['PGDMP\x01', /PostgreSQL/],
  ['SQLite format 3\0', /SQLite/],
  ['<!DOCTYPE html>', /web page/],
  ['DO 1;\n<br />Fatal error;', /Line 2 is not SQL/],
  ['DO 1;\nDO 2 \\! ls\n;', /Line 2 has "\\!", which is a command of the client/],
  ['DO 1;\n\nsource other.sql;', /Line 3 has "source"/],
  ['SET NAMES gbk;', /Line 1 sets the character set gbk/],
  [gzipSync(REAL).subarray(0, 900), /damaged or cut off/],
  [zipOf({ 'a.sql': REAL }).subarray(0, 900), /damaged or cut off/],
  [zipOf({ 'a.sql': REAL, 'b.sql': REAL }), /several dumps/],
  [zipOf({ 'a.txt': REAL }), /no \.sql file/],
])('refuses a file that cannot be loaded (%#)', async (given, message) => {
  await expect(sqlOf(given)).rejects.toThrow(message);
});

test('notices a cut at the end of a line', async () => {
  const last = REAL.indexOf('CHARACTER_SET_CLIENT=@OLD');
  for (let end = REAL.indexOf('\n'); end < last; end = REAL.indexOf('\n', end + 200))
    await expect(checkDump(Readable.from([REAL.subarray(0, end)]))).rejects.toThrow(/cut off/);
});

test('keeps only the chosen table, with its trigger, and names the tables if it is missing', async () => {
  const sql = await sqlOf(REAL, { tables: ['orders'] });
  expect(sql.match(/(?:DROP \w+ IF EXISTS|CREATE TABLE|INTO|TRIGGER|VIEW|EVENT|FUNCTION) `\w+/g)).toEqual([
    'DROP TABLE IF EXISTS `orders',
    'DROP VIEW IF EXISTS `orders',
    'CREATE TABLE `orders',
    'INTO `orders',
    'TRIGGER `noted',
  ]);
  await expect(sqlOf(REAL, { tables: ['order'] })).rejects.toMatchObject({
    hint: "Its tables: customers, odd;'name, orders",
  });
});

test('reads UTF-16, and warns if PowerShell has garbled it', async () => {
  const utf16 = (text: string) => Buffer.from(`\uFEFF${text}\r\n`, 'utf16le');
  const sql = Buffer.from("DO 'é😀';").toString('latin1');
  expect(await read(chunksOf(utf16("DO 'é😀';"), [3, 13, 15]))).toMatchObject({ sql, warnings: [] });
  expect(await read([utf16("DO 'é😀';").swap16()])).toMatchObject({ sql });
  expect((await read([utf16("DO 'Zo├½';")])).warnings).toEqual([expect.stringContaining('--result-file')]);
});

test('neither the chunks nor the compression change the result', async () => {
  const whole = await read([REAL]);
  const others = { 'readme.txt': REAL, 'db/shop.SQL': REAL, '__MACOSX/db/._shop.sql': REAL };
  const file = fc.constantFrom(
    REAL,
    gzipSync(REAL),
    zstdCompressSync(REAL),
    zipOf(others),
    zipOf(others, true),
  );
  const places = fc.array(fc.noBias(fc.nat()), { maxLength: 200, size: 'max' });
  await fc.assert(
    fc.asyncProperty(file, places, async (each, at) => {
      expect(await read(chunksOf(each, at))).toEqual(whole);
    }),
    FEW,
  );
});

test('rows pass byte for byte, whatever they hold and however they arrive', async () => {
  const traps = [
    ';',
    '\n',
    '\r\n',
    '\0',
    '\xff',
    '`',
    '"',
    '-- ',
    '#',
    '/*',
    '*/',
    '/*!50001',
    "\\'",
    "''",
    '\\\\',
  ];
  const sql = [
    '\nDELIMITER $$\n',
    'USE b;',
    'COLLATE utf8mb4_0900_ai_ci',
    'DEFINER=a@b',
    'a.t.c',
    'x'.repeat(900),
  ];
  const row = textOf(...traps, ...sql).map((text) => `('${text}')`);
  const insert = fc.array(row, { minLength: 1 }).map((rows) => `INSERT INTO t VALUES ${rows.join(',\n')};`);
  await fc.assert(
    fc.asyncProperty(fc.array(insert, { minLength: 1 }), cuts, async (inserts, at) => {
      const text = inserts.join('\n');
      const file = Buffer.from(`USE a;\n${text}\nUSE a;\nDO 1;`, 'latin1');
      expect((await read(chunksOf(file, at), {}, 1500)).sql).toBe(`\n${text}\n\nDO 1;`);
    }),
    SEEDED,
  );
});

test('a damaged dump gives a message or SQL, and the same in any chunks', async () => {
  await fc.assert(
    fc.asyncProperty(damaged(REAL), cuts, async (file, at) => {
      expect(await orRefusal(() => read(chunksOf(file, at)))).toEqual(await orRefusal(() => read([file])));
    }),
    FEW,
  );
});
