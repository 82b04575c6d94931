// @module-tag postgresql
import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { backupScript } from '../../../agent/data/databases/online-backup.ts';
import { Copy } from './postgresql-pair.ts';
import { owner, ServiceProcess } from './service-process.ts';

let server: Copy;

async function restart(): Promise<void> {
  await server.start({ KITH_REPLICATED: 'no' });
  await server.service.opened();
}

beforeAll(async () => {
  server = new Copy(await ServiceProcess.make('postgresql'), 0);
  await restart();
  await server.sql(String.raw`
    CREATE UNLOGGED TABLE "Odd :name" (
      id int GENERATED ALWAYS AS IDENTITY, twice int GENERATED ALWAYS AS (2 * id) STORED, word text, ratio float8);
    INSERT INTO "Odd :name" (word, ratio) VALUES (E'a\n\\.\nb', 1 / 3::float8);
    CREATE UNLOGGED TABLE staging AS SELECT '\.' AS word FROM generate_series(1, 50000);
    CREATE UNLOGGED SEQUENCE unused; SELECT setval('unused', 7, false);
    ALTER DATABASE postgres SET extra_float_digits = -5`);
});
afterAll(() => server.service[Symbol.asyncDispose]());

/** Runs the script `meanwhile` after the backup has taken its snapshot, and before it loads the rows. */
async function backUp(meanwhile: string): Promise<Buffer> {
  const { home, port, password } = server.service;
  server.replace('setpriv', meanwhile);
  const args = ['-c', await backupScript('postgresql'), 'postgresql', 'volume'];
  const env = {
    PATH: `${home}/bin:/usr/bin:/bin`,
    HOME: home,
    TMPDIR: home,
    ADMIN_PASSWORD: password,
    PGHOST: '127.0.0.1',
    PGPORT: String(port),
  };
  const options = { ...owner, cwd: home, env, encoding: 'buffer', maxBuffer: Infinity } as const;
  return (await promisify(execFile)('bash', args, options)).stdout;
}

test('backs up unlogged tables while an app truncates one and creates another', async () => {
  const input = await backUp(`psql -c 'CREATE UNLOGGED TABLE later ()'
    psql -c 'SET lock_timeout = 0; TRUNCATE public.staging' &
    until psql -Atc 'SELECT 1 FROM pg_locks WHERE NOT granted' | grep -q 1; do sleep 0.05; done`);
  await server.kill();
  const unpack = 'rm -r postgresql; mkdir -m 700 postgresql; tar -xC postgresql; cat >/dev/null';
  execFileSync('sh', ['-ec', unpack], { ...owner, cwd: server.service.volume, input });
  await restart();
  expect(await server.sql('SELECT count(*)::int FROM staging')).toBe(50_000);
  expect(await server.sql('SELECT word FROM "Odd :name" WHERE ratio = 1 / 3::float8')).toBe('a\n\\.\nb');
  expect(await server.sql('INSERT INTO "Odd :name" DEFAULT VALUES RETURNING twice')).toBe(4);
  expect(await server.sql(`SELECT nextval('unused')::int`)).toBe(7);
});

test('fails if it loses the session that reads the rows', async () => {
  const end = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE state = 'idle in transaction'`;
  await expect(backUp(`psql -c "${end}"`)).rejects.toMatchObject({
    stderr: expect.toSatisfy((said) => String(said).includes('Cannot copy its unlogged tables')),
  });
});

test('a start removes the temporary copy of a killed backup', async () => {
  const copy = join(server.service.volume, '.kith-backup');
  await expect(backUp('kill -KILL $PPID; exit')).rejects.toMatchObject({ signal: 'SIGKILL' });
  expect(existsSync(copy)).toBe(true);
  await restart();
  expect(existsSync(copy)).toBe(false);
});
