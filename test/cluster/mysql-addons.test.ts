// @module-tag bubblewrap
// @module-tag mariadb
// @module-tag postgresql
// @module-tag python
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { BackupResource, BackupScheduleResource } from '../../src/api/data/backup.ts';
import type { AppSetupResource } from '../../src/api/pipelines/app-setup.ts';
import { mysqlVars } from '../../src/lib/databases/mysql-vars.ts';
import { deploy, writeApp } from './apps.ts';
import { QUICK_RELEASES, SOON, useCluster } from './cluster.ts';

const SLOW = { timeout: 480_000 };
const SERVER = 'kith-mysql';
const cluster = useCluster(2, QUICK_RELEASES);
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
const FIXTURE = join(import.meta.dirname, '../fixtures/mysql/mysql-8.4.sql');

const configOf = (app: string) => ash.call<Record<string, string>>(`/apps/${app}/config-vars`);
const counts = async (app: string) =>
  ash.call<Record<string, number>>(`/kith/addons/${await addonOf(app)}/counts`);
const flat = (text: string) => text.replaceAll(/\s+(›\s+)?/g, ' ');

async function addonOf(app: string): Promise<string> {
  const addons = await ash.call<{ id: string; addon_service: { name: string } }[]>(`/apps/${app}/addons`);
  return addons.find(({ addon_service }) => addon_service.name === SERVER)?.id ?? '';
}

/** Connects from a dyno of "shop", with the vars that Laravel reads. */
async function sql(text: string): Promise<string> {
  const client =
    'MYSQL_PWD=$DB_PASSWORD mariadb --no-defaults -NB -h$DB_HOST -P$DB_PORT -u$DB_USERNAME $DB_DATABASE';
  return (await ash.kith(['run', '-x', '-a', 'shop', `${client} -e '${text}'`])).trim();
}

async function refusal(words: readonly string[], input = ''): Promise<string> {
  const { status, stdout, stderr } = await ash.tryKith(words, { input });
  expect(status).not.toBe(0);
  return flat(stdout + stderr);
}

async function backUp(...words: readonly string[]): Promise<BackupResource> {
  const { id } = await ash.json<BackupScheduleResource>([
    'backups:schedule',
    'database',
    ...words,
    '--to',
    'ash',
  ]);
  return ash.json<BackupResource>(['backups:run', id]);
}

test('an app gets the vars of its frameworks, or those of the add-on that it names', SLOW, async () => {
  await ash.kith(['protection:set', 'copies=off']);
  expect(await refusal(['providers:set', SERVER, 'server'], 'mysql://root:x@127.0.0.1:1')).toContain(
    'only with the server that Kith runs',
  );
  await ash.kith(['providers:run', SERVER, '--peer', 'birch']);
  await deploy(ash, 'shop', writeApp(join(cluster.dir, 'shop')));
  await ash.kith(['config:set', 'DB_HOST=elsewhere', '-a', 'shop']);
  expect(await refusal(['addons:create', 'mysql', '-a', 'shop'])).toContain('DB_HOST');
  await ash.kith(['addons:create', 'mysql', '--confirm', 'shop', '--wait', '-a', 'shop']);
  const config = await configOf('shop');
  expect(config).toMatchObject(mysqlVars(new URL(config['DATABASE_URL']!)));
  await sql(
    'CREATE TABLE notes (n INT); INSERT INTO notes VALUES (1); CREATE VIEW total AS SELECT SUM(n) FROM notes',
  );
});

test("app.json's add-ons leave DATABASE_URL to PostgreSQL", SLOW, async () => {
  await ash.kith(['providers:run', 'kith-postgresql', '--peer', 'ash', '--no-follower']);
  const dir = writeApp(join(cluster.dir, 'both'));
  const addons = ['mysql', 'heroku-postgresql', 'jawsdb:unheard-of'];
  writeFileSync(join(dir, 'app.json'), JSON.stringify({ buildpacks: [{ url: 'procfile' }], addons }));
  await ash.kith(['apps:setup', dir, '-a', 'both']);
  expect(await configOf('both')).toEqual({
    DATABASE_URL: expect.stringMatching(/^postgres:/),
    MYSQL_URL: expect.stringMatching(/^mysql:/),
    JAWSDB_URL: expect.stringMatching(/^mysql:/),
  });
});

test('all vars of all attachments follow a rotation', SLOW, async () => {
  await ash.kith(['addons:attach', await addonOf('shop'), '--as', 'SHOP', '-a', 'both']);
  const before = await configOf('shop');
  await ash.kith(['mysql:credentials:rotate', '-a', 'shop']);
  const after = await configOf('shop');
  expect(after['WORDPRESS_DB_PASSWORD']).not.toBe(before['WORDPRESS_DB_PASSWORD']);
  expect(after).toMatchObject(mysqlVars(new URL(after['DATABASE_URL']!)));
  expect((await configOf('both'))['SHOP_URL']).toBe(after['DATABASE_URL']);
  const old = `MYSQL_PWD=${before['DB_PASSWORD']} mariadb --no-defaults -h$DB_HOST -P$DB_PORT -u${before['DB_USERNAME']} -e 'DO 1' 2>&1`;
  await expect
    .poll(() => ash.kith(['run', '-a', 'shop', `${old} || true`]), { ...SOON, interval: 2_000 })
    .toContain('denied');
  expect(await sql('SELECT * FROM total')).toBe('1');
  await ash.kith(['addons:detach', 'SHOP', '-a', 'both']);
});

test('a load keeps the former data in the trash, and a failed one changes nothing', SLOW, async () => {
  const bad = join(cluster.dir, 'bad.sql');
  writeFileSync(
    bad,
    'CREATE TABLE notes (n INT PRIMARY KEY);\nINSERT INTO notes VALUES (5);\nINSERT INTO notes VALUES (5);\n',
  );
  expect(
    await refusal(['mysql:backups:restore', bad, '--reset', '--confirm', 'shop', '-a', 'shop']),
  ).toContain('line 3: Duplicate entry');
  expect(await counts('shop')).toEqual({ notes: 1 });
  const { stdout, stderr } = await ash.tryKith([
    'mysql:backups:restore',
    FIXTURE,
    '--reset',
    '--confirm',
    'shop',
    '-a',
    'shop',
  ]);
  const [, undo = ''] = /kith backups:restore (\w+)/.exec(flat(stdout + stderr)) ?? [];
  expect(await counts('shop')).not.toHaveProperty('notes');
  await ash.kith(['backups:restore', undo, '--confirm', 'shop']);
  expect([await counts('shop'), await sql('SELECT * FROM total')]).toEqual([{ notes: 1 }, '1']);
});

test('a backup passes its test restore, and loads only into MySQL', SLOW, async () => {
  const schedules = await ash.call<BackupScheduleResource[]>('/kith/backup-schedules');
  expect(schedules).toContainEqual(
    expect.objectContaining({ type: 'database', app: expect.objectContaining({ name: 'shop' }) }),
  );
  const { id, schedule } = await backUp('-a', 'shop');
  expect(await ash.kith(['backups:run', schedule, '--verify'])).toContain('loaded and checked 1 table');
  const file = join(cluster.dir, 'backup.sql');
  await ash.kith(['backups:download', id, '-o', file]);
  expect(readFileSync(file, 'utf8')).toMatch(/^-- Kith dump of a MySQL database\n/);
  expect(await refusal(['backups:restore', id, '--into', 'both/DATABASE', '--confirm', 'both'])).toContain(
    'Cannot load it into PostgreSQL',
  );
  await ash.kith(['backups:restore', id, '--into', 'both/MYSQL', '--confirm', 'both']);
  expect(await ash.kith(['mysql:cli', 'MYSQL', '-a', 'both', '-c', 'SELECT 41 + n FROM notes'])).toContain(
    '42',
  );
  await sql('DELETE FROM notes; CREATE TABLE later (n INT)');
  await ash.kith(['mysql:backups:restore', id, '--table', 'notes', '--confirm', 'shop', '-a', 'shop']);
  expect(await counts('shop')).toEqual({ later: 0, notes: 1 });
});

test('a restore point and the trash bring the rows back', SLOW, async () => {
  const point = await ash.json<{ id: string }>(['updates:backup', '-a', 'shop']);
  await sql('DROP TABLE notes');
  await ash.kith(['rollback', point.id, '--with-data', '--no-backup', '--confirm', 'shop', '-a', 'shop']);
  expect(await sql('SELECT * FROM total')).toBe('1');
  await ash.kith(['apps:destroy', '-a', 'shop', '--confirm', 'shop']);
  await ash.kith(['apps:restore', 'shop']);
  expect(await sql('SELECT * FROM total')).toBe('1');
});

test('a review app gets its own database', SLOW, async () => {
  await ash.kith(['pipelines:create', 'store', '--stage', 'staging', '-a', 'shop']);
  await ash.kith(['review-apps:enable', '-p', 'store']);
  const dir = writeApp(join(cluster.dir, 'request'));
  const postdeploy = `MYSQL_PWD=$DB_PASSWORD mariadb --no-defaults -h$DB_HOST -P$DB_PORT -u$DB_USERNAME $DB_DATABASE -e 'CREATE TABLE seeds (n INT)'`;
  const manifest = { buildpacks: [{ url: 'procfile' }], addons: ['mysql'], scripts: { postdeploy } };
  writeFileSync(join(dir, 'app.json'), JSON.stringify(manifest));
  const { app } = await ash.json<AppSetupResource>([
    'review-apps:create',
    dir,
    '-p',
    'store',
    '--branch',
    'new',
  ]);
  expect([await counts(app.name), await counts('shop')]).toEqual([{ seeds: 0 }, { later: 0, notes: 1 }]);
});

test('a destroyed add-on with a custom name downloads as .sql', SLOW, async () => {
  await ash.kith(['apps:create', 'gone', '--no-remote']);
  await ash.kith(['addons:create', 'mysql', '--name', 'ledger', '--wait', '-a', 'gone']);
  const { id } = await ash.call<{ id: string }>('/apps/gone');
  await ash.kith(['apps:destroy', '-a', 'gone', '--confirm', 'gone']);
  await expect
    .poll(() => ash.call('/kith/copies'), SOON)
    .toContainEqual(expect.objectContaining({ subject_name: 'ledger', dump_ending: 'sql' }));
  const dir = join(cluster.dir, 'parts');
  await ash.kith(['backups:download', id.slice(0, 8), '-o', dir]);
  expect(readdirSync(dir)).toEqual([expect.stringMatching(/ledger.*\.sql$/)]);
});

test('a new server is filled from the backups after its host is lost', SLOW, async () => {
  await sql('INSERT INTO notes VALUES (2)');
  await backUp('-a', 'shop');
  birch.kill();
  await expect
    .poll(async () => JSON.stringify(await ash.call('/kith/doctor')), { ...SOON, interval: 1_000 })
    .toContain('peers:replace birch');
  await ash.kith(['volumes:recover', 'data', '--peer', 'ash', '-a', SERVER, '--json']);
  expect(await sql('SELECT * FROM total')).toBe('3');
});
