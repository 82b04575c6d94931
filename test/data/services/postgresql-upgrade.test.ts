// @module-tag postgresql
import { execFile } from 'node:child_process';
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { query } from '../addons/postgres-process.ts';
import { owner, ServiceProcess } from './service-process.ts';

let service: ServiceProcess;
let rows = 0;

const asAdmin = (sql: string) =>
  query(`postgres://kith:${encodeURIComponent(service.password)}@127.0.0.1:${service.port}/postgres`, sql);
const asApp = (sql: string) => query(`postgres://blog:secret@127.0.0.1:${service.port}/blog`, sql);
const dataFolders = () =>
  readdirSync(service.volume)
    .filter((name) => name.startsWith('postgresql'))
    .sort();

beforeAll(async () => {
  service = await ServiceProcess.make('postgresql');
  service.start();
  await service.opened();
  await asAdmin(`CREATE ROLE blog LOGIN PASSWORD 'secret'`);
  await asAdmin(`CREATE DATABASE blog OWNER blog TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en'`);
  await asAdmin(`ALTER SYSTEM SET work_mem = '7MB'`);
  await asApp(
    'CREATE TABLE posts (id serial PRIMARY KEY, title text COLLATE "en-x-icu" UNIQUE, slug text UNIQUE)',
  );
});
afterAll(() => service[Symbol.asyncDispose]());

/** Labels the saved programs as version 9, so that the real pg_upgrade runs with only one version installed. */
async function requestUpgrade(): Promise<void> {
  const env = { HOME: service.home, PATH: '/usr/bin:/bin' };
  await promisify(execFile)(join(service.home, 'prepare-upgrade'), { env, ...owner });
  writeFileSync(join(service.volume, 'upgrade', 'major'), '9\n');
  await asApp('INSERT INTO posts DEFAULT VALUES');
  rows += 1;
}

async function startWithAllRows(): Promise<void> {
  service.start();
  await service.opened();
  expect(await asApp('SELECT count(*)::int AS rows FROM posts')).toEqual([{ rows }]);
}

/** Starts the server, and kills it just before it renames a folder to a name that matches a shell pattern. */
async function killBeforeRenameTo(pattern: string): Promise<void> {
  const bin = join(service.home, 'bin');
  mkdirSync(bin);
  const script = `#!/bin/bash\n[[ $* != */data/${pattern} ]] || kill -KILL 0\nexec /bin/mv "$@"\n`;
  writeFileSync(join(bin, 'mv'), script, { mode: 0o755 });
  await service.failure();
  rmSync(bin, { recursive: true });
}

test('serves the old data and names the cause if pg_upgrade rejects it', async () => {
  await asApp('CREATE TABLE odd (handler regproc)');
  await requestUpgrade();
  await service.stop();
  await startWithAllRows();
  expect(service.said).toContain('public.odd.handler');
  expect(dataFolders()).toEqual(['postgresql']);
  await asApp('DROP TABLE odd');
});

test('discards the copy and serves the old data after a kill before the commit', async () => {
  await requestUpgrade();
  await service.stop();
  await killBeforeRenameTo('postgresql-9-*');
  expect(dataFolders()).toEqual(['postgresql', 'postgresql.upgraded']);
  await startWithAllRows();
  expect(dataFolders()).toEqual(['postgresql']);
});

test('finishes with all rows, roles and settings after a kill that follows the commit', async () => {
  await requestUpgrade();
  await service.stop();
  await killBeforeRenameTo('postgresql');
  expect(dataFolders()).not.toContain('postgresql');
  await startWithAllRows();
  expect(dataFolders()).toEqual(['postgresql', expect.stringMatching(/^postgresql-9-/)]);
  // It would start twice if it had forgotten the architecture of its indexes.
  expect(service.said.match(/starting PostgreSQL/g)).toHaveLength(1);
  expect(await asApp('SHOW work_mem')).toEqual([{ work_mem: '7MB' }]);
  expect(await asApp('INSERT INTO posts DEFAULT VALUES RETURNING id')).toEqual([{ id: rows + 1 }]);
});

test('rebuilds only indexes that depend on a collation', async () => {
  const rebuilt = await asApp(
    `SELECT relname FROM pg_class WHERE relname LIKE 'posts%key' AND relfilenode <> oid ORDER BY 1`,
  );
  expect(rebuilt).toEqual([{ relname: 'posts_slug_key' }, { relname: 'posts_title_key' }]);
});

test('keeps the old data usable', async () => {
  await service.stop();
  const [current = '', old = ''] = dataFolders().map((name) => join(service.volume, name));
  rmSync(current, { recursive: true });
  renameSync(old, current);
  await startWithAllRows();
});
