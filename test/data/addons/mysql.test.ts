// @module-tag mariadb
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { MysqlDatabases } from '../../../agent/data/databases/mysql/mysql-databases.ts';
import { scratchOf } from '../../../agent/data/databases/mysql/mysql-scratch.ts';
import { startHere } from '../../../agent/data/databases/program.ts';
import { openedCopy } from '../../../agent/data/backups/sql-copies/opened-copy.ts';
import { openDatabase } from '../../../agent/data/backups/test-restores/open-database.ts';
import { runInIsolatedSandbox } from '../../../agent/dynos/runtimes/process/run-isolated.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { AddonConfig, Load } from '../../../src/interfaces/addon-provider.ts';
import { ServiceProcess } from '../services/service-process.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 240_000 });
const { signal } = new AbortController();
const SANDBOX = { sandbox: { kind: 'bubblewrap' }, cgroups: null } as const;
const runtime = { runIsolated: runInIsolatedSandbox.bind(null, SANDBOX) };
let service: ServiceProcess;
let provider: MysqlDatabases;
let admin: AddonConfig;
/** Runs before each of the provider's programs starts. */
let onStart: (args: readonly string[]) => unknown;

const SHOP = `
CREATE TABLE customers (id INT PRIMARY KEY, name TEXT, photo BLOB);
CREATE TABLE orders (id INT PRIMARY KEY AUTO_INCREMENT, customer INT, CONSTRAINT buyer FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
CREATE TABLE \`lo\`\`g \\\` (what TEXT) ENGINE=MyISAM;
INSERT INTO customers VALUES (1, 'Zoë 🐘\\r\\n\\\\! x', 0x00FF0D0A5C27), (2, 'Bo', NULL);
INSERT INTO orders (customer) VALUES (1), (2);
CREATE FUNCTION twice(n INT) RETURNS INT DETERMINISTIC RETURN n * 2;
CREATE VIEW z_base AS SELECT id, twice(id) AS two, 'é🐘' AS mark FROM customers;
CREATE VIEW a_top AS SELECT MAX(two) AS most, MAX(mark) AS mark FROM z_base;
CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM orders;
DELIMITER //
CREATE TRIGGER noted AFTER INSERT ON orders FOR EACH ROW BEGIN INSERT INTO \`lo\`\`g \\\` VALUES ('é;;'); END //
SET sql_mode = 'ANSI_QUOTES' //
CREATE PROCEDURE hello() BEGIN SELECT "name" FROM customers WHERE id = 2; END //
`;
const USE_ALL = `INSERT INTO orders (customer) VALUES (1); SELECT MAX(what) FROM \`lo\`\`g \\\`; SELECT * FROM a_top; CALL hello();
  SELECT HEX(photo), HEX(name) FROM customers WHERE id = 1; SELECT event_name FROM information_schema.events;`;
const USED = 'é;;\n4\té🐘\nBo\n00FF0D0A5C27\t5A6FC3AB20F09F90980D0A5C212078\nnightly';

function clientOf({ DATABASE_URL = '' }: AddonConfig) {
  const { username, password, pathname } = new URL(DATABASE_URL);
  const args = [
    '--no-defaults',
    '-h127.0.0.1',
    `-P${service.port}`,
    `-u${username}`,
    '-NBn',
    '--default-character-set=utf8mb4',
  ];
  const env = { ...process.env, MYSQL_PWD: decodeURIComponent(password) };
  return { args: [...args, ...(pathname.length > 1 ? [pathname.slice(1)] : [])], env };
}

function sql(config: AddonConfig, input: string): string {
  const { args, env } = clientOf(config);
  const { stdout, stderr } = spawnSync('mariadb', args, { env, input, encoding: 'utf8' });
  return `${stdout}${/^ERROR.*/m.exec(stderr)?.[0] ?? ''}`.trim();
}

/** A connection that stays open once it has run `input`. */
async function session(config: AddonConfig, input: string) {
  const { args, env } = clientOf(config);
  const child = spawn('mariadb', [...args, '--skip-reconnect'], { env });
  child.stdin.write(`${input} SELECT 'ready';\n`);
  await once(child.stdout, 'data');
  const end = async (last: string): Promise<string> => (child.stdin.end(last), text(child.stderr));
  return { end, [Symbol.dispose]: () => void child.kill() };
}

async function addon(script = '') {
  const uuid = crypto.randomUUID() as AddonId;
  const { config } = await provider.provision({ uuid, plan: 'mini' }, signal);
  expect(sql(config, script)).toBe('');
  return { uuid, config, database: new URL(config['DATABASE_URL']!).pathname.slice(1) };
}

const dump = async (config: AddonConfig) => text(await provider.dump(config, signal));
const load = (config: AddonConfig, file: string | Buffer, how: Partial<Load> = {}) =>
  provider.restore(config, Readable.from([Buffer.from(file)]), signal, {
    resets: null,
    isOwnDump: false,
    ...how,
  });
const leftovers = () =>
  sql(
    admin,
    "SHOW DATABASES LIKE 'kith\\_new%'; SHOW DATABASES LIKE 'kith\\_old%'; SELECT user FROM mysql.user WHERE user LIKE 'kith\\_load%';",
  );

beforeAll(async () => {
  service = await ServiceProcess.make('mysql');
  service.start();
  await service.opened();
  mkdirSync(join(service.volume, 'tmp'), { recursive: true });
  const server = `mysql://kith:${encodeURIComponent(service.password)}@kith.internal:${service.port}`;
  admin = { DATABASE_URL: server };
  provider = new MysqlDatabases(
    () => ({ server }),
    (owner, generation) => `${owner}-${generation}`,
    () => ({
      async start(program, args, env) {
        await onStart(args);
        // As in Docker, only the volume has room for a large file.
        const folders = { HOME: service.home, TMPDIR: join(service.home, 'absent') };
        return startHere(program, args, { ...env, ...folders, MYSQL_TCP_PORT: String(service.port) });
      },
    }),
  );
});
beforeEach(() => void (onStart = () => {}));
afterAll(() => service[Symbol.asyncDispose]());

test("an add-on's user reaches only its own database, within its plan", async () => {
  const [one, other] = [await addon(), await addon('CREATE TABLE secret (a INT);')];
  expect((await provider.provision({ uuid: one.uuid, plan: 'mini' }, signal)).config).toEqual(one.config);
  expect(sql(one.config, 'SHOW DATABASES;').split('\n').sort()).toEqual(['information_schema', one.database]);
  expect(sql(one.config, `SELECT * FROM ${other.database}.secret;`)).toContain('denied');
  expect(sql(one.config, `CREATE DATABASE ${one.database.replace('_', 'x')};`)).toContain('denied');
  expect(sql(one.config, 'SELECT @@max_user_connections;')).toBe('20');
  await provider.changePlan({ uuid: one.uuid, plan: 'basic' }, signal);
  expect(sql(one.config, 'SELECT @@max_user_connections;')).toBe('100');
});

test('a rotation ends the old login, and its views, triggers and routines go on', async () => {
  const { uuid, config } = await addon(SHOP);
  sql(
    config,
    'CREATE TABLE ticks (a INT); CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO ticks VALUES (1);',
  );
  const next = await provider.rotate({ uuid, config, generation: 'second' }, signal);
  using old = await session(config, '');
  await provider.endOthers({ uuid, config: next }, signal);
  expect(await old.end('SELECT 1;')).toMatch(/gone away|Lost connection|killed/);
  expect(sql(config, 'DO 1;')).toContain('denied');
  sql(next, 'DELETE FROM ticks;');
  await expect
    .poll(() => sql(next, 'SELECT 1 FROM ticks LIMIT 1;'), { timeout: 30_000, interval: 500 })
    .toBe('1');
  expect(sql(next, `DROP EVENT tick; ${USE_ALL}`)).toBe(USED);
  expect(sql(next, 'SHOW CREATE PROCEDURE hello;')).toContain('SELECT "name"');
});

test('a dump has everything, names no user, and loads into an add-on and with the plain client', async () => {
  const from = await addon(
    `${SHOP} CREATE TABLE gone (a INT) // CREATE VIEW broken AS SELECT a FROM gone // DROP TABLE gone //`,
  );
  const file = await dump(from.config);
  expect(file).not.toMatch(/DEFINER=|sandbox|NO_AUTO_CREATE_USER/);
  expect(file).toContain('-- Left out the broken view "broken"');
  const into = await addon('CREATE TABLE extra (a INT); CREATE VIEW stale AS SELECT 1;');
  expect(await load(into.config, gzipSync(file))).toEqual([
    'Dropped the tables that the dump lacks: "extra"',
  ]);
  expect(await provider.count(into.config, signal)).toEqual({ customers: 2, orders: 2, 'lo`g \\': 0 });
  expect(await provider.bytes(into.uuid, signal)).toBeGreaterThan(30_000);
  expect(sql(into.config, 'SELECT * FROM stale;')).toContain("doesn't exist");
  const plain = await addon(file);
  for (const { config } of [into, plain]) expect(sql(config, USE_ALL)).toBe(USED);
  // Again, over its own objects and keys.
  await load(into.config, file);
  expect(sql(into.config, USE_ALL)).toBe(USED);
  expect(sql(into.config, 'INSERT INTO orders (customer) VALUES (9);')).toContain('foreign key');
  expect(leftovers()).toBe('');
});

test('sequences and the history of versioned tables survive a dump', async () => {
  const from =
    await addon(`CREATE SEQUENCE s; CREATE TABLE t (id INT DEFAULT NEXTVAL(s), a INT) WITH SYSTEM VERSIONING;
    INSERT INTO t (a) VALUES (1); UPDATE t SET a = 2;`);
  const into = await addon();
  const file = await dump(from.config);
  for (const _ of [1, 2]) await load(into.config, file, { beforeChange: async () => {} });
  expect(
    sql(into.config, 'INSERT INTO t (a) VALUES (3); SELECT id > 1, a FROM t FOR SYSTEM_TIME ALL ORDER BY a;'),
  ).toBe('0\t1\n0\t2\n1\t3');
});

test('a slow download shows one instant of InnoDB and MyISAM, and holds no writer', async () => {
  const { config } = await addon(`CREATE TABLE a (n INT, filler TEXT); CREATE TABLE z (n INT) ENGINE=MyISAM;
    INSERT INTO a SELECT seq, REPEAT('x', 1000) FROM seq_1_to_5000;`);
  const unread = await provider.dump(config, signal);
  expect(
    sql(
      config,
      'SET lock_wait_timeout = 5; INSERT INTO z VALUES (424242); INSERT INTO a (n) VALUES (424242);',
    ),
  ).toBe('');
  expect(await text(unread)).not.toContain('424242');
});

test.for(['mysql-8.4.sql', 'phpmyadmin.sql'])('%s loads', async (name) => {
  const { config } = await addon();
  await load(config, readFileSync(join(import.meta.dirname, '../../fixtures/mysql', name)));
  expect(Object.values(await provider.count(config, signal)).some((rows) => rows > 0)).toBe(true);
});

test('a dump that fails changes nothing, and the error names its line', async () => {
  const { config, database } = await addon(SHOP);
  const beforeChange = vi.fn(async () => {});
  const mark = join(service.home, 'mark');
  const start =
    '-- A comment\nCREATE TABLE customers (id INT PRIMARY KEY);\n\nINSERT INTO customers VALUES (7);\n-- Another\n';
  const failure = (rest: string) =>
    load(config, start + rest, { resets: true, beforeChange }).then(String, String);
  expect(await failure('INSERT INTO customers VALUES (7);\n')).toContain("line 6: Duplicate entry '7'");
  expect(await failure('INSERT INTO missing VALUES (7);\n')).toContain(
    "line 6: Table 'missing' doesn't exist",
  );
  for (const line of [
    `\\! touch ${mark}\n`,
    `system touch ${mark}\n;`,
    `tee ${mark}\n;`,
    `LOAD DATA LOCAL INFILE '${import.meta.filename}' INTO TABLE customers;`,
    `DELETE FROM ${database}.orders;`,
  ])
    expect(await failure(line)).toMatch(/line 6/i);
  const own = await dump(config);
  await expect(load(config, own.slice(0, own.indexOf('SET NAMES utf8mb4;\nSET @kith')))).rejects.toThrow(
    'cut off',
  );
  expect([existsSync(mark), beforeChange.mock.calls.length, leftovers()]).toEqual([false, 0, '']);
  const refuse = () => Promise.reject(new Error('No room'));
  await expect(load(config, start, { resets: true, beforeChange: refuse })).rejects.toThrow('No room');
  expect(sql(config, USE_ALL)).toBe(USED);
});

test('a load says what the server has changed', async () => {
  const { config } = await addon();
  const file =
    "SET sql_mode = ''; CREATE TABLE t (n INT, kind ENUM('a')) ENGINE=TokuDB; INSERT INTO t VALUES ('x', '');";
  expect(await load(config, file)).toEqual([
    expect.stringContaining('lacks an engine'),
    expect.stringMatching(/changed values.* column `t`.`n`/),
  ]);
});

test('a dump with raw BLOBs loads, but not if its text was saved as Latin-1', async () => {
  // The empty ENUMs give more warnings than the server keeps by default.
  const { config, database } = await addon(`SET sql_mode = '';
    CREATE TABLE a (photo BLOB); INSERT INTO a VALUES (0x00FFE927);
    CREATE TABLE t (name TEXT CHARSET utf8mb4, kind ENUM('a'), photo BLOB);
    INSERT INTO t VALUES ${"('Bo', '', 0xFF), ".repeat(100)} ('Zoé', 'a', 0xE9);`);
  const { args, env } = clientOf(config);
  const options = args.filter((each) => each !== '-NBn' && each !== database);
  const file = spawnSync('mariadb-dump', [...options, '--no-tablespaces', database], { env }).stdout.toString(
    'latin1',
  );
  const stored = () =>
    sql(config, "SELECT HEX(photo) FROM a; SELECT name, HEX(photo) FROM t WHERE kind = 'a';");
  const loadText = (text: string) => load(config, Buffer.from(text, 'latin1'));
  expect(await loadText(file)).toEqual([]);
  expect(stored()).toBe('00FFE927\nZoé\tE9');

  const saved = file.replace('Zo\xc3\xa9', 'Ren\xe9e');
  const line = saved.split('\n').findIndex((each) => each.startsWith('INSERT INTO `t`')) + 1;
  const hint = expect.stringMatching(/^Nothing was changed.*SET NAMES latin1/);
  await expect(loadText(saved)).rejects.toMatchObject({
    message: expect.stringMatching(`line ${line} .* column .t...name. at row 101`),
    hint,
  });
  await expect(
    loadText("CREATE TABLE a (name TEXT CHARSET utf8mb4); INSERT INTO a VALUES ('é');"),
  ).rejects.toMatchObject({ hint });
  expect([stored(), leftovers()]).toEqual(['00FFE927\nZoé\tE9', '']);

  await loadText(saved.replace('SET NAMES utf8mb4', 'SET NAMES latin1'));
  expect(stored()).toBe('00FFE927\nRenée\tE9');
});

test('a load that a rotation overtakes changes nothing, and says what to do', async () => {
  const { uuid, config } = await addon(SHOP);
  const next = await provider.rotate({ uuid, config, generation: 'next' }, signal);
  await provider.endOthers({ uuid, config: next }, signal);
  await expect(load(config, 'CREATE TABLE t (id INT);', { resets: true })).rejects.toMatchObject({
    hint: expect.stringContaining('rotated'),
  });
  expect(sql(next, USE_ALL)).toBe(USED);
});

test('a foreign dump drops no table and no rows without consent', async () => {
  const { config } = await addon(SHOP);
  const bare = 'CREATE TABLE customers (id INT PRIMARY KEY);\n';
  await expect(load(config, `${bare}INSERT INTO customers VALUES (7);`)).rejects.toMatchObject({
    code: 'confirmation_required',
    message: expect.stringContaining('"orders"'),
  });
  await expect(load(config, bare, { resets: false })).rejects.toThrow('has no rows');
  await expect(load(config, 'SET @a = 1;', { resets: true })).rejects.toThrow(/no tables/i);
  expect(sql(config, USE_ALL)).toBe(USED);
});

test.for(['customers', 'orders'])(
  '%s alone comes back, with its triggers and the keys from and to it',
  async (table) => {
    const { config } = await addon(SHOP);
    const file = await dump(config);
    sql(config, "UPDATE customers SET name = 'new' WHERE id = 2; INSERT INTO orders (customer) VALUES (2);");
    await load(config, file, { resets: false, tables: [table] });
    const state = 'SELECT name FROM customers WHERE id = 2; SELECT COUNT(*) FROM orders;';
    expect(sql(config, state)).toBe(table === 'orders' ? 'new\n2' : 'Bo\n3');
    expect(sql(config, 'INSERT INTO orders (customer) VALUES (9);')).toContain('foreign key');
    expect(sql(config, 'INSERT INTO orders (customer) VALUES (1); SELECT COUNT(*) FROM `lo``g \\`;')).toBe(
      '2',
    );
    expect(sql(config, 'DELETE FROM customers; SELECT COUNT(*) FROM orders;')).toBe('0');
  },
);

test('writers wait while the present data is saved, and an open transaction does not stop the load', async () => {
  const { config } = await addon(SHOP);
  const file = await dump(config);
  using _ = await session(config, 'BEGIN; INSERT INTO customers (id) VALUES (3);');
  const seen: string[] = [];
  await load(config, file, {
    async beforeChange() {
      seen.push(
        sql(config, 'SET lock_wait_timeout = 1; SELECT COUNT(*) FROM customers; DELETE FROM orders;'),
      );
      seen.push(await dump(config));
      seen.push(await load(config, file).then(String, String));
    },
  });
  expect(seen).toEqual([
    expect.stringMatching(/^2\nERROR 1205/),
    expect.stringContaining('Zoë'),
    expect.stringContaining('Another restore'),
  ]);
  expect(sql(config, USE_ALL)).toBe(USED);
});

test('a slow attempt to end blockers spares the dump for the trash', async () => {
  const { config } = await addon(`CREATE TABLE a (filler TEXT); CREATE TABLE z (n INT);
    INSERT INTO a SELECT REPEAT('x', 1000) FROM seq_1_to_30000;`);
  using blocker = await session(config, 'BEGIN; INSERT INTO z VALUES (2);');
  const dumping = Promise.withResolvers<void>();
  onStart = async (args) => {
    if (
      !args.includes('--force') ||
      sql(admin, "SELECT 1 FROM information_schema.processlist WHERE info LIKE 'FLUSH%';") === ''
    )
      return;
    await blocker.end('COMMIT;');
    await dumping.promise;
  };
  await load(config, 'CREATE TABLE z (n INT); INSERT INTO z VALUES (1);', {
    resets: false,
    async beforeChange() {
      const unread = await provider.dump(config, signal);
      dumping.resolve();
      await sleep(2_000);
      await text(unread);
    },
  });
});

test('a write that has waited for the trash fails, also if the app is the administrator', async () => {
  const { config, database } = await addon(SHOP);
  using writer = await session(admin, `USE ${database};`);
  let said: Promise<string> | undefined;
  await load(config, await dump(config), {
    async beforeChange() {
      said = writer.end('INSERT INTO customers (id) VALUES (3);');
      await expect
        .poll(() => sql(admin, 'SHOW PROCESSLIST;'), { timeout: 30_000 })
        .toContain('metadata lock');
    },
  });
  expect(await said).toContain('interrupted');
});

test('a load says so if its temporary data stays', async () => {
  const { config, database } = await addon(SHOP);
  const file = await dump(config);
  const { user } = scratchOf(database);
  let hasLoaded = false;
  onStart = (args) => {
    hasLoaded ||= args.includes(`--user=${user}`);
    if (!hasLoaded || sql(admin, `SELECT 1 FROM mysql.user WHERE user = '${user}';`) !== '') return;
    hasLoaded = false;
    throw new Error('No room');
  };
  const left = expect.stringMatching(/Cannot drop .* kith_old_.*No room/);
  expect(await load(config, file)).toEqual([left]);
  await expect(load(config, 'CREATE TABLE;')).rejects.toMatchObject({ code: 'invalid_params', hint: left });
  onStart = () => {};
  expect([await load(config, file), leftovers()]).toEqual([[], '']);
});

test('a download that a load overtakes fails, instead of mixing old and new tables', async () => {
  const { config } = await addon(`CREATE TABLE a (filler TEXT); CREATE TABLE z (n INT);
    INSERT INTO a SELECT REPEAT('x', 1000) FROM seq_1_to_30000;`);
  const unread = await provider.dump(config, signal);
  await load(config, 'CREATE TABLE z (n INT); INSERT INTO z VALUES (1);', { resets: false });
  await expect(text(unread)).rejects.toThrow('The dump failed');
});

test('a repeat removes what an interrupted load has left', async () => {
  const { config, database } = await addon(SHOP);
  const file = await dump(config);
  const { loaded, replaced, user } = scratchOf(database);
  const interrupted = `CREATE DATABASE ${loaded}; CREATE DATABASE ${replaced}; CREATE USER ${user};
    RENAME TABLE ${database}.customers TO ${replaced}.customers;`;
  expect(sql(admin, interrupted)).toBe('');
  await load(config, file, { resets: false, tables: ['customers'] });
  expect([sql(config, USE_ALL), leftovers()]).toEqual([USED, '']);
});

test('the last dump locks the app out, revive lets it in, and deprovision leaves nothing', async () => {
  const { uuid, config, database } = await addon(SHOP);
  expect(await text((await provider.lastDump({ uuid }, signal))!)).toContain('Zoë');
  expect(sql(config, 'DO 1;')).toContain('denied');
  await provider.revive({ uuid, plan: 'mini', config }, signal);
  expect(sql(config, USE_ALL)).toBe(USED);
  await provider.lockOut([uuid], signal);
  expect(sql(config, 'DO 1;')).toContain('denied');
  for (const _ of [1, 2]) await provider.deprovision({ uuid }, signal);
  expect(
    sql(admin, `SHOW DATABASES LIKE '${database}'; SELECT 1 FROM mysql.user WHERE user LIKE '${database}%';`),
  ).toBe('');
  expect(await provider.lastDump({ uuid }, signal)).toBeNull();
});

test(
  'a test restore passes a whole dump, and fails a damaged one without quoting rows',
  { tags: ['bubblewrap'] },
  async () => {
    const file = await dump((await addon(SHOP)).config);
    const verdictOn = async (content: string) => {
      const folder = join(mkdtempSync(join(service.home, 'proof-')), 'files');
      mkdirSync(folder);
      writeFileSync(join(folder, 'dump'), content);
      return openDatabase(
        { runtime, folder, slugs: [], signal },
        { engine: 'mysql', path: 'dump', isDump: true },
        { freeBytes: 4 * 1024 ** 3 },
      );
    };
    expect(await verdictOn(file)).toEqual({ outcome: 'passed', detail: 'loaded and checked 3 tables' });
    expect(await verdictOn(file.slice(0, -30))).toEqual({ outcome: 'failed', detail: 'the dump is cut off' });
    expect(await verdictOn(file.replace("(2,'Bo'", "(2,,'Bo'"))).toEqual({
      outcome: 'failed',
      detail: expect.stringMatching(/^ERROR 1064 .* near \.\.\.$/),
    });
  },
);

/** The files of a server that has run `script`. */
function copyAfter(script: string) {
  const folder = join(mkdtempSync(join(service.home, 'copy-')), 'files');
  mkdirSync(folder);
  const first = join(folder, 'first.sql');
  writeFileSync(first, script.replaceAll(/;\s*/g, ';\n'));
  const args = [`--datadir=${folder}/data`, `--extra-file=${first}`, '--innodb-log-file-size=4M', '--force'];
  expect(spawnSync('mariadb-install-db', ['--no-defaults', ...args]).status).toBe(0);
  return openedCopy({ runtime, folder, slugs: [], signal: AbortSignal.timeout(90_000) }, 'mysql', 'data');
}

test(
  "a server's files that refuse Kith's login fail as SQL, instead of hanging",
  { tags: ['bubblewrap'] },
  async () => {
    const copy = copyAfter("FLUSH PRIVILEGES; CREATE USER kith_dump@localhost IDENTIFIED BY 'other';");
    await expect(text(copy.dump(null))).rejects.toThrow('Access denied');
  },
);

test("the SQL of a server's files leaves out only its broken views", { tags: ['bubblewrap'] }, async () => {
  const copy =
    copyAfter(`CREATE DATABASE shop; USE shop; CREATE TABLE t (a TEXT); INSERT INTO t VALUES ('Plums');
    CREATE TABLE gone (a INT); CREATE VIEW \`old *\` AS SELECT a FROM gone; DROP TABLE gone;
    CREATE DEFINER=gone@localhost VIEW orphan AS SELECT a FROM t; CREATE VIEW sound AS SELECT a FROM t;`);
  const file = await text(copy.dump(null));
  expect(file.match(/^-- Left out.*/gm)).toEqual(['-- Left out the broken view "shop.old *"']);
  const { config } = await addon();
  await load(config, file);
  expect(sql(config, 'SELECT a FROM sound; SELECT a FROM orphan;')).toBe('Plums\nPlums');
});
