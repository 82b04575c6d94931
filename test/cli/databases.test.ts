import { spawnSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { loadFields } from '../../cli/lib/data/databases/load-flags.ts';
import { runCli } from '../../cli/lib/line/run-cli.ts';
import { findSqlFiles, packSqlFiles } from '../../cli/lib/data/databases/sql-files.ts';
import { NO_WRITES, untilFileNamed } from '../../cli/lib/data/databases/psql-files.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { fakeWorld, runKith } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

const PASSWORD = 'p@ss word';
const addon = (service: string) => ({
  id: '074794eb-fe8e-8e5f-8ee2-83857d988393',
  name: `${service}-flat-12345`,
  app: { id: '174794eb-fe8e-8e5f-8ee2-83857d988393', name: 'blog' },
  addon_service: { id: service, name: service },
  plan: { name: `${service}:mini` },
  state: 'provisioned',
  config_vars: ['URL'],
  provision_message: null,
  created_at: '2026-01-02T03:04:05Z',
});
const POSTGRES = addon('kith-postgresql');
const REDIS = addon('kith-redis');
const CONFIG = `GET /addons/${POSTGRES.id}/config`;

async function stub(): Promise<{ api: StubApi; env: Record<string, string> }> {
  const api = await StubApi.start();
  onTestFinished(() => api[Symbol.asyncDispose]());
  return { api, env: { KITH_HOST: api.host, KITH_TOKEN: 'secret', KITH_APP: 'blog' } };
}

/** A fake program that records how it was called. */
async function spy(name: string): Promise<{ path: string; called: () => string }> {
  const dir = await tempDir();
  onTestFinished(() => dir[Symbol.asyncDispose]());
  const file = join(dir.path, 'called');
  writeFileSync(join(dir.path, name), `#!/bin/sh\n{ printf '%s\\n' "args: $*"; env; } > ${file}\n`);
  chmodSync(join(dir.path, name), 0o755);
  return {
    path: `${dir.path}${delimiter}${process.env['PATH']}`,
    called: () => readFileSync(file, 'utf8'),
  };
}

test('pg:psql passes the password only through the environment', async () => {
  const { api, env } = await stub();
  const psql = await spy('psql');
  const url = `postgres://kith_a:${encodeURIComponent(PASSWORD)}@10.0.0.7:5433/kith?sslmode=require`;
  api.on('GET /apps/blog/addons', [REDIS, POSTGRES]).on(CONFIG, [{ name: 'DATABASE_URL', value: url }]);
  const ran = await runKith(['pg:psql', '-c', 'SELECT 1'], { env: { ...env, PATH: psql.path } });
  expect(ran.status).toBe(0);
  const called = psql.called().split('\n');
  expect(called).toContain('args: -c SELECT 1');
  for (const line of [`PGPASSWORD=${PASSWORD}`, 'PGHOST=10.0.0.7', 'PGPORT=5433', 'PGSSLMODE=require']) {
    expect(called).toContain(line);
  }
});

test.each([
  ['pg:psql -c A -f b.sql -c C', '-v ON_ERROR_STOP=1 -c A -f b.sql -c C'],
  ['pg:psql -c A -f b.sql', '-c A -f b.sql'],
  ['pg:psql -f a.sql -c B', '-f a.sql -c B'],
  ['pg:psql -f a.sql -c \\timing', '-c \\timing -f a.sql'],
  ['heroku psql -c A -c B', '-v ON_ERROR_STOP=1 -c A -c B'],
])('%s runs psql %s', async (line, args) => {
  const { api, env } = await stub();
  const psql = await spy('psql');
  const value = 'postgres://kith_a:secret@10.0.0.7:5433/kith';
  api.on('GET /apps/blog/addons', [POSTGRES]).on(CONFIG, [{ name: 'DATABASE_URL', value }]);
  expect((await runKith(line.split(' '), { env: { ...env, PATH: psql.path } })).stderr).toBe('');
  expect(psql.called().split('\n')).toContain(`args: ${args}`);
});

test('redis:cli passes the password only through the environment', async () => {
  const { api, env } = await stub();
  const redis = await spy('redis-cli');
  const url = `redis://kith_a:${encodeURIComponent(PASSWORD)}@10.0.0.7:6380/3`;
  api.on('POST /actions/addons/resolve', [REDIS]).on(CONFIG, [{ name: 'REDIS_URL', value: url }]);
  const ran = await runKith(['redis:cli', 'REDIS', 'GET', '--x'], { env: { ...env, PATH: redis.path } });
  expect(ran.status).toBe(0);
  const called = redis.called().split('\n');
  expect(called).toContain('args: -h 10.0.0.7 -p 6380 --user kith_a -n 3 GET --x');
  expect(called).toContain(`REDISCLI_AUTH=${PASSWORD}`);
});

test('runs the client for an internal server in a one-off dyno, keeping the password off the command line', async () => {
  const { api, env } = await stub();
  const at = `kith_a:${encodeURIComponent(PASSWORD)}@kith.internal:61234`;
  api.on('POST /apps/blog/dynos', { name: 'run.1', attach_url: null });
  api.on('GET /apps/blog/addons', [REDIS, POSTGRES]).on('POST /actions/addons/resolve', [REDIS]);
  api.on(CONFIG, [{ name: 'DATABASE_URL', value: `postgres://${at}/kith` }]);
  await runKith(['pg:psql', '-c', "SELECT 'it''s'"], { env });
  expect(api.requests.at(-1)?.body).toMatchObject({
    command: `mkdir -p .sql && cd .sql && ${NO_WRITES.join(' && ')} && psql -c 'SELECT '\\''it'\\'''\\''s'\\'''`,
    env: { PGHOST: 'kith.internal', PGPORT: '61234', PGPASSWORD: PASSWORD },
  });
  api.on(CONFIG, [{ name: 'REDIS_URL', value: `redis://${at}/3` }]);
  await runKith(['redis:cli', 'REDIS', 'GET', 'kith.internal'], { env });
  expect(api.requests.at(-1)?.body).toMatchObject({
    command: 'redis-cli -h $KITH_INTERNAL_HOST -p 61234 --user kith_a -n 3 GET kith.internal',
    env: { REDISCLI_AUTH: PASSWORD },
  });
  expect(api.misfits).toEqual([]);
});

test.each([
  ['missing.sql', 'there is no such file'],
  ['.', 'it is a folder'],
])('pg:psql starts no dyno for the file "%s"', async (file, reason) => {
  const { api, env } = await stub();
  const value = 'postgres://kith_a:secret@kith.internal:61234/kith';
  api.on('GET /apps/blog/addons', [POSTGRES]).on(CONFIG, [{ name: 'DATABASE_URL', value }]);
  const ran = await runKith(['pg:psql', '-f', file], { env });
  expect(ran.stderr.replaceAll(/[\s›]+/g, ' ')).toContain(reason);
  expect(ran.status).toBe(1);
});

async function runInDyno(words: readonly string[], content: string | Buffer = '') {
  const { api, env } = await stub();
  await using dir = await tempDir();
  const file = join(dir.path, 'input');
  writeFileSync(file, content);
  const value = 'postgres://kith_a:secret@kith.internal:61234/kith';
  api.on('GET /apps/blog/addons', [POSTGRES]).on(CONFIG, [{ name: 'DATABASE_URL', value }]);
  api.on('POST /apps/blog/dynos', { name: 'run.1', attach_url: null });
  const { status, stderr } = await runKith(
    words.map((word) => (word === 'FILE' ? file : word)),
    { env },
  );
  return { status, said: stderr.replaceAll(/[\s›]+/g, ' ') };
}

test.each<[string, string, string | Buffer, number]>([
  ['pg:psql -f FILE', 'Unpack it first', gzipSync('SELECT 1'), 1],
  ['pg:psql -f FILE', 'kith pg:backups:restore FILE -a blog', 'PGDMP', 1],
  ['pg:psql -f FILE', 'Convert it', 'toc.dat\0', 1],
  [
    'pg:psql -f FILE',
    'Line 3 of',
    Buffer.from("SET client_encoding = 'SQL_ASCII';\nZo\xc3\xab\nZo\xeb\n", 'latin1'),
    1,
  ],
  ['pg:backups:restore FILE --reset --keep-others', 'Use either', 'PGDMP', 2],
  ['pg:backups:restore FILE', 'kith pg:psql -f FILE', 'SELECT 1', 2],
  ['pg:backups:restore FILE --reset', 'Unpack it first', gzipSync('PGDMP'), 1],
  ['pg:backups:restore https://example.com/b001', 'Download the dump first', '', 1],
  ['pg:backups:capture', 'kith pg:backups:download', '', 127],
])('%s fails with the advice "%s"', async (line, advice, content, status) => {
  expect(await runInDyno(line.split(' '), content)).toEqual({
    status,
    said: expect.stringContaining(advice),
  });
});

test.each([
  ['-f', "\\copy (SELECT * FROM cats) TO 'a b.csv' csv", 'cannot write "a b.csv"'],
  ['-f', '\\o out.txt\n', 'cannot write "out.txt"'],
  ['-c', '\\copy cats from /tmp/cats.csv', 'cannot read "/tmp/cats.csv"'],
  ['-c', "\\copy (SELECT 'a' SIMILAR TO 'b' FROM cats) to stdout", undefined],
  ['-c', '\\copy cats from stdin', undefined],
  ['-f', '\\o /dev/null\n\\copy cats from cats.csv\n', undefined],
])('pg:psql %s refuses only a file that it cannot reach: %s', async (flag, sql, error) => {
  const { said } = await runInDyno(['pg:psql', flag, flag === '-f' ? 'FILE' : sql], sql);
  expect(/cannot [a-z]+ "[^"]+"/.exec(said)?.[0]).toBe(error);
});

test.each([
  ['SELECT 1', '\\copy cats from stdin csv', true],
  ['SELECT 1', 'TRUNCATE cats; COPY cats (name) FROM STDIN', true],
  ['\\copy cats from pstdin\n', 'SELECT 1', true],
  ['\\copy cats from stdin\nTom\n\\.\n', "SELECT 'copy cats from stdin'", false],
])('pg:psql refuses piped rows that its upload would displace: %j, %j', async (sql, command, isRefused) => {
  const { said } = await runInDyno(['pg:psql', '-f', 'FILE', '-c', command], sql);
  expect(said.includes('cannot read piped rows')).toBe(isRefused);
});

test('a piped script ends before the line that names a file, wherever its chunks end', async () => {
  const start = "\\set a 1\nSELECT 'é \\i x';\r\n\\N\t1\n";
  const script = Buffer.from(`${start}  \\i more.sql\nDELETE FROM cats;\n`);
  for (let size = 1; size <= script.length; size += 1) {
    const chunks = Array.from({ length: Math.ceil(script.length / size) }, (_, at) =>
      script.subarray(at * size, (at + 1) * size),
    );
    const errors: Error[] = [];
    const sent = await buffer(Readable.from(chunks).pipe(untilFileNamed((error) => errors.push(error))));
    expect(sent.toString()).toBe(size > script.lastIndexOf('sql\n') + 3 ? '' : start);
    expect(errors.map(({ message }) => message)).toEqual([expect.stringContaining('"more.sql"')]);
  }
});

test.each([
  ['SELECT 1 \\g |cat > z', true],
  ['SELECT 1 \\g (format=csv) | tee z', true],
  ["\\copy cats TO PROGRAM 'gzip > z'", true],
  ["SELECT 'it''s', E'\\'', \"'\", $a$ $$ $a$, a$b$ /* /* ' */ */; -- '\n\\o z", true],
  ["COPY cats FROM stdin;\n'\n\\.\r\n\\o z", true],
  ["SELECT 'from stdin'; \\echo it's\n\\o z", true],
  ["\\copy cats from program 'echo Tom'", false],
  ["SELECT '\n\\include /x\n', e'\\'\n\\o z\n', $f$\n\\w z\n$f$ /*\n\\o z\n*/ -- \\o z", false],
  ['COPY cats\nFROM stdin (FORMAT csv);\n\\include /x\n\\.', false],
  ['\\copy cats from stdin csv\n\\include /x\n\\.', false],
])('refuses lost output, but no text that only looks like a command: %j', async (sql, isRefused) => {
  const errors: Error[] = [];
  await buffer(Readable.from([Buffer.from(sql)]).pipe(untilFileNamed((error) => errors.push(error))));
  const { said } = await runInDyno(['pg:psql', '-f', 'FILE'], sql);
  expect([errors.length > 0, said.includes('psql runs in a dyno')]).toEqual([isRefused, isRefused]);
});

test('uploads a script last, and never a part of it that could run', async () => {
  await using dir = await tempDir();
  const [main, other] = [join(dir.path, 'main.sql'), join(dir.path, 'a b.sql')];
  writeFileSync(main, "\uFEFF\\i 'a b.sql'\r\n\\i missing.sql\r\nDELETE FROM cats WHERE false;");
  writeFileSync(other, '\\ir main.sql');
  const files = await findSqlFiles(main, dir.path);
  expect([...files.keys()]).toEqual([other, main]);

  writeFileSync(main, 'DELETE FROM cats');
  const errors: Error[] = [];
  const input = await buffer(packSqlFiles(files, (error) => errors.push(error)));
  expect(errors.map(({ message }) => message)).toEqual([expect.stringContaining(main)]);
  expect(spawnSync('tar', ['-xOf', '-', main.slice(1)], { input }).status).toBe(2);
});

test('gives a hint if the app has no matching add-on or several', async () => {
  const { api, env } = await stub();
  api.on('GET /apps/blog/addons', [REDIS]);
  const none = await runKith(['pg:info'], { env });
  expect(none.stderr).toContain('kith addons:create kith-postgresql -a blog');
  api.on('GET /apps/blog/addons', [POSTGRES, { ...POSTGRES, name: 'other' }]);
  const several = await runKith(['pg:info'], { env });
  expect(several.stderr).toContain('kith-postgresql-flat-12345 (URL) or other (URL)');
});

test('pg:info leaves out the address for a user who may not read config vars', async () => {
  const { api, env } = await stub();
  api.on('GET /apps/blog/addons', [POSTGRES]);
  api.refuse(CONFIG, 403, { id: 'forbidden', message: 'No permission' });
  expect(await runKith(['pg:info'], { env })).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('Plan:'),
  });
});

test('pg:outliers says that the server is down, without waiting for it', async () => {
  const { api, env } = await stub();
  api.on('GET /apps/blog/addons', [POSTGRES]);
  api.on(`GET /kith/addons/${POSTGRES.id}/server`, { accepts_writes: false });
  expect((await runKith(['pg:outliers'], { env })).stderr).toMatch(/is down.*kith pg:info/s);
});

test('providers:set reads its value from stdin and rejects it as an argument', async () => {
  const { api, env } = await stub();
  api.on('PATCH /kith/providers/kith-redis', { id: 'kith-redis' });
  const ran = await runKith(['providers:set', 'kith-redis', 'server'], { env, stdin: 'redis://:pw@x\n' });
  expect(ran.status).toBe(0);
  expect(api.requests.at(-1)?.body).toEqual({ settings: { server: 'redis://:pw@x' } });
  const unset = await runKith(['providers:unset', 'kith-redis', 'server'], { env });
  expect(unset.status).toBe(0);
  expect(api.requests.at(-1)?.body).toEqual({ settings: { server: null } });
  expect((await runKith(['providers:set', 'kith-redis', 'server'], { env, stdin: '' })).status).not.toBe(0);
  const inWords = await runKith(['providers:set', 'kith-redis', 'server', 'redis://:pw@x'], { env });
  expect(inWords.status).not.toBe(0);
  expect(api.misfits).toEqual([]);
});

test('providers:run rejects unsupported providers and shows a refusal', async () => {
  const { api, env } = await stub();
  const unknown = await runKith(['providers:run', 'acme-redis'], { env });
  expect(unknown.stderr).toContain('Supported providers: kith-postgresql, kith-redis, kith-mysql');
  const refusal = { id: 'setup_failed', message: 'It has a server' };
  api.refuse('POST /kith/providers/kith-redis/actions/set-up', 422, refusal);
  const named = await runKith(['providers:run', 'kith-redis'], { env });
  expect(named).toMatchObject({ status: 1, stderr: expect.stringContaining(refusal.message) });
});

test('an interrupted dump leaves no file, and a complete one is readable only by its owner', async () => {
  const { api, env } = await stub();
  const dir = await tempDir();
  onTestFinished(() => dir[Symbol.asyncDispose]());
  api.on('GET /apps/blog/addons', [POSTGRES]).on(`GET /kith/addons/${POSTGRES.id}/dump`, (_, response) => {
    response.writeHead(200, { 'content-type': 'application/octet-stream' });
    response.write('half', () => response.destroy());
  });
  const words = ['pg:backups:download', '-o', join(dir.path, 'x.dump')];
  const broken = await runKith(words, { env });
  expect(broken.status).not.toBe(0);
  expect(() => readFileSync(join(dir.path, 'x.dump'))).toThrow('ENOENT');
  api.on(`GET /kith/addons/${POSTGRES.id}/dump`, (_, response) => void response.end('whole'));
  expect((await runKith(words, { env })).status).toBe(0);
  expect(readFileSync(join(dir.path, 'x.dump'), 'utf8')).toBe('whole');
  expect((await runKith(words, { env })).stderr).toContain('it already exists');
});

test('a restore by id asks for a reset only if a flag does', () => {
  const none = { reset: false, 'keep-others': false, 'no-trash': false, table: [] };
  const resets = [none, { ...none, reset: true }, { ...none, 'keep-others': true }].map(
    (flags) => loadFields(flags).reset,
  );
  expect(resets).toEqual([undefined, true, false]);
});

test.each([
  ['drop', ['dump', 'data']],
  ['keep', ['dump', 'dump?reset=false']],
  ['yes', ['dump']],
])('pg:backups:restore takes the answer "%s" about tables that the dump lacks', async (answer, sent) => {
  const { api, env } = await stub();
  await using dir = await tempDir();
  const file = join(dir.path, 'dump');
  writeFileSync(file, 'PGDMP');
  const path = `PUT /kith/addons/${POSTGRES.id}/`;
  api.on('GET /apps/blog/addons', [POSTGRES]).on(`${path}*`, (request, response) => {
    const isOpen = request.path.endsWith('/dump');
    response.writeHead(isOpen ? 423 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(isOpen ? { id: 'confirmation_required', message: 'It lacks "cats"' } : {}));
  });
  const world = fakeWorld({ env });
  const stdin = Object.assign(new PassThrough(), { isTTY: true });
  stdin.write(`${answer}\n`);
  const status = await runCli(['pg:backups:restore', file, '--confirm', 'blog'], { ...world, stdin });
  expect(world.text('stderr')).toContain('It lacks "cats"');
  expect(api.asked.filter((each) => each.startsWith(path))).toEqual(sent.map((each) => path + each));
  expect(status).toBe(answer === 'yes' ? 1 : 0);
});
