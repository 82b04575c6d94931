import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LineSplitter } from '../../agent/dynos/runtimes/keeper/line-splitter.ts';
import { LogReader } from '../../src/data/databases/postgres-log/log-reader.ts';
import { LOG_MARK } from '../../src/data/databases/postgres-log/log-settings.ts';
import { maskStatement } from '../../src/data/databases/postgres-log/mask-statement.ts';
import { TroubleReport } from '../../src/data/databases/postgres-log/trouble-report.ts';
import type { Trouble } from '../../src/data/databases/postgres-log/trouble.ts';
import { startLine } from '../../src/lib/text/shown-command.ts';

const RUNS = { seed: 7, numRuns: 500 };
const [SHOP, BLOG] = [`kith_${'a'.repeat(32)}`, `kith_${'b'.repeat(32)}`];
/** Only values have these characters. */
const SECRET = /[Z9]/;
const SLOW = 'LOG:  duration: 2500.000 ms  statement: ';

const content = fc
  .array(fc.constantFrom('Z', 'Z', '9', ...`'"\\$;\n\r\t é`.split(''), '$$', '--', '/* */', '\nProcess 2: '))
  .map((parts) => `Z${parts.join('')}`);
const doubled = (text: string) => text.replaceAll("'", "''");
const escaped = (text: string) => text.replace(/['\\]/g, '\\$&');
const value = content.chain((text) =>
  fc.constantFrom(
    `'${doubled(text)}'`,
    `'${escaped(text)}'`,
    `E'${escaped(text)}'`,
    `e'Z'\n'${escaped(text)}'`,
    `U&'${doubled(text)}'`,
    `$é$${text} $é$`,
    `$$${text.replaceAll('$', '')}$$`,
    `/* ${text} /* Z */ ${text} */`,
    `--${text.replace(/[\n\r]/g, '')}\n`,
    `; ALTER ROLE r PASSWORD '${escaped(text)}';`,
    '9',
    '.9',
    '9.9e-9',
    '0x9f',
    '9_9',
    "x'9'",
    'a$$b',
    '$1',
    '"Z\'@Z"',
    '; SET a.b = Z;',
  ),
);
const statement = fc.array(value, { minLength: 1 }).map((values) => `SELECT ${values.join(',')} FROM t`);

function message(
  database: string,
  text: string,
  state = '00000',
  user = `${database}_a`,
  application = 'psql',
) {
  const names = [user, database, application].map((name) => name.slice(0, 63).padEnd(63)).join(' ');
  return `${LOG_MARK} 1 ${state} client backend:>${names} ${text.replaceAll('\n', '\n\t')}\n`;
}

function read(output: string, lost = 0): { own: string[]; troubles: Trouble[] } {
  const [own, troubles] = [[] as string[], [] as Trouble[]];
  const reader = new LogReader((trouble) => troubles.push(trouble));
  let seq = 0;
  new LineSplitter((bytes, start, end) => {
    seq += 1;
    const text =
      seq === lost ? null : reader.read({ seq, timeUs: 0, text: bytes.toString('utf8', start, end) });
    if (text !== null) own.push(text);
  }).push(Buffer.from(output));
  reader.flush();
  return { own, troubles };
}

test.each([
  [
    `SELECT "a", b2 FROM t /* x */\n WHERE c = 'it''s' AND d > $1 LIMIT 10`,
    'SELECT "a", b2 FROM t WHERE c = ? AND d > $1 LIMIT ?',
  ],
  ['UPDATE t SET a = true WHERE b IN (1, 2, 3, 4)', 'UPDATE t SET a = ? WHERE b IN (?, …)'],
  ['ALTER ROLE r PASSWORD "x"; LOCK t', 'ALTER ROLE r PASSWORD …; LOCK t'],
  [`SELECT 'a\\', b, 'c'`, 'SELECT…'],
])('masks %s', (sql, masked) => expect(maskStatement(sql, { hasSucceeded: true })).toBe(masked));

test.each([
  'UPDATE users SET "password" = "Z", b = "Z" WHERE "Z" = c OR d IS DISTINCT FROM "Z"',
  'INSERT INTO "users" ("a", "b") VALUES ("Z", crypt("Z", "Z")) ON CONFLICT ("a") DO UPDATE SET b = "Z"',
  'INSERT INTO t SELECT "Z" AS "a", "Z" FROM u JOIN v ON lower("Z") = b WHERE c IN ("Z", "Z") AND d LIKE "Z"',
  'ALTER TABLE "t" ADD "a" text DEFAULT "Z"',
])("hides the values in MySQL's quotes of a statement that waits: %s", (sql) => {
  const { troubles } = read(
    message(SHOP, 'ERROR:  deadlock detected', '40P01') +
      message(SHOP, `DETAIL:  Process 2 waits\nProcess 1: ${sql}`),
  );
  expect(troubles).toMatchObject([{ statement: sql.replaceAll('"Z"', '?') }]);
});

test.each([
  'SELECT "users".* FROM "users" INNER JOIN "posts" ON "posts"."user_id" = "users"."id" ORDER BY "n", "m"',
  'UPDATE "users" SET "name" = $1, "seen_at" = now() WHERE "id" IN ($2) AND "deleted_at" IS NULL',
  'INSERT INTO "public"."users" ("name", "email") VALUES ($1, $2) RETURNING "id"',
  'ALTER TABLE "posts" ADD CONSTRAINT "fk" FOREIGN KEY ("user_id") REFERENCES "users" ("id")',
  'CREATE INDEX "by_email" ON "users" ("email")',
])("keeps an ORM's quoted names in a statement that waits: %s", (sql) => {
  expect(maskStatement(sql)).toBe(sql);
});

test('does not log the SQL of pg:psql', () => {
  expect(startLine(`psql -c 'SELECT\n9'`)).toBe('Starting process with command `psql -c …`');
});

test('shows no value of a statement, wherever it is cut', () => {
  const property = fc.property(statement, fc.nat(), (sql, end) => {
    expect(maskStatement(sql) + maskStatement(sql.slice(0, end % sql.length))).not.toMatch(SECRET);
  });
  fc.assert(property, RUNS);
});

test('logs no value of any message, even if it is split or lacks a line', () => {
  const start = fc.constantFrom(
    SLOW,
    'LOG:  duration: 2500.000 ms  execute <unnamed>: ',
    'DETAIL:  Process 2 waits\nProcess 1: ',
    ...['LOG', 'ERROR', 'WARNING', 'DETAIL', 'CONTEXT', 'STATEMENT'].map((level) => `${level}:  `),
  );
  const padding = fc.oneof(fc.constant(0), fc.integer({ min: 9_600, max: 9_750 }));
  const one = fc.tuple(start, padding, statement, fc.constantFrom('00000', '40P01', '53300', 'XX000'));
  const property = fc.property(fc.array(one, { maxLength: 5 }), fc.nat(8), (all, lost) => {
    const output = all.map(([head, spaces, sql, state]) =>
      message(SHOP, head + ' '.repeat(spaces) + sql, state),
    );
    expect(JSON.stringify(read(output.join(''), lost))).not.toMatch(SECRET);
  });
  fc.assert(property, RUNS);
});

test("never takes an app's text for a line of another app", () => {
  const forged = message(BLOG, `${SLOW}Z`);
  const before = message(SHOP, SLOW).length - 1;
  const whole = message(SHOP, `${SLOW}Z\nZ ${forged}`);
  const burst = message(SHOP, 'LOG:  x').repeat(100);
  const outputs = [
    message(SHOP, `${SLOW}\n${forged}`),
    message(SHOP, SLOW + ' '.repeat(10_000 - before) + forged),
    message(BLOG, `FATAL:  ${forged.slice(62)}`, '22023', `\n${forged}`),
    message('a', 'FATAL:  Z', '28P01', 'a@b LOG:  \nZ'),
    ...[before + 1, before + 2, before + 5].map(
      (at) => burst + whole.slice(0, at) + message(BLOG, `${SLOW}SELECT`) + whole.slice(at),
    ),
  ];
  for (const { own, troubles } of outputs.map((output) => read(output)))
    expect(JSON.stringify([own, troubles.filter(({ database }) => database !== SHOP)])).not.toMatch(SECRET);
});

test("keeps the scripts' and the server's own lines, and says nothing of a dump", () => {
  const { own, troubles } = read(
    `Initializing\n${LOG_MARK} 1 00000 postmaster:LOG:  a crash\n` +
      `${LOG_MARK} 1 00000 postmaster:DETAIL:  Failed process was running: Z\n\tZ\n` +
      `${LOG_MARK} 1 22P02 parallel worker:ERROR:  invalid input syntax for type integer: "Z"\n` +
      `a@b ERROR:  syntax error at or near "Z"\na@b DETAIL:  Z\n` +
      message(SHOP, `${SLOW}COPY t TO stdout`, '00000', undefined, 'pg_dump'),
  );
  expect(own).toEqual([
    'Initializing',
    'LOG:  a crash',
    'ERROR:  invalid input syntax (SQLSTATE 22P02)',
    'a@b ERROR:  syntax error',
  ]);
  expect(troubles).toEqual([]);
});

test('says why the server fails, also right after a burst of errors', () => {
  const { own } = read(
    message(SHOP, 'ERROR:  Z').repeat(100) +
      `${LOG_MARK} 1 00000 postmaster:DETAIL:  Der fehlgeschlagene Prozess führte aus: Z\n` +
      `${LOG_MARK} 1 XX000 startup:PANIC:  no checkpoint\n !     Cannot start\nZ\n`,
  );
  expect(own.slice(100)).toEqual(['PANIC:  no checkpoint', ' !     Cannot start']);
});

test('reads a slow statement with any name, from an application with any name', () => {
  const slow = message(SHOP, 'LOG:  duration: 2500.000 ms  execute fetch user: SELECT 9');
  const { troubles } = read(slow.replace('psql'.padEnd(63), String.raw`\xd0\x98`.repeat(10)));
  expect(troubles).toMatchObject([{ statement: 'SELECT ?' }]);
});

test('reads long runs of one character', () => {
  for (const run of ['1', "'", '"', '$', '$a', '/*', '\\', ' ', '?,', '1e+', '\n'].map((text) =>
    text.repeat(20_000),
  ))
    expect(read(`${message(SHOP, SLOW + run)}${run}\n`).troubles).toHaveLength(1);
});

test('limits the lines of each kind per minute, also if the clock goes back', () => {
  const report = new TroubleReport();
  const lines = (trouble: Trouble, nowUs: number) =>
    report.take(trouble, nowUs).filter(({ tag }) => tag === 'log');
  const refused = { database: SHOP, pid: 1, tag: 'refused', by: 'plan' } as const;
  expect(Array.from({ length: 500 }, () => lines(refused, 1e9)).flat()).toHaveLength(31);
  expect(lines({ ...refused, tag: 'timeout', of: 'lock' }, 1e9)).toHaveLength(1);
  expect(lines(refused, 0)).toHaveLength(1);
});

test('a long wait is one incident, and a short one is none', () => {
  const notesOf = (ms: number) => {
    const report = new TroubleReport();
    const start = { database: SHOP, pid: 1, tag: 'waits', lock: 'ShareLock', holders: [2] } as const;
    return [
      ...report.take(start, 0),
      ...(ms > 5_000 ? report.checkWait(start) : []),
      ...report.take({ ...start, tag: 'waited', ms }, ms * 1_000),
      ...report.take({ ...start, tag: 'slow', ms, statement: 'SELECT' }, ms * 1_000),
      ...report.checkWait(start),
    ].flatMap((effect) => (effect.tag === 'note' ? effect.kind : []));
  };
  expect([notesOf(2_000), notesOf(20_000)]).toEqual([[], ['lock-wait']]);
});
