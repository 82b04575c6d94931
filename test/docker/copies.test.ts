// @module-tag chromium
// @module-tag docker
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { useDashboard } from '../browser/dashboard.ts';
import { answers, deploy, formationMet } from '../cluster/apps.ts';
import { NO_POLICY, QUICK_RELEASES, useCluster } from '../cluster/cluster.ts';
import { writeFiles } from '../deploys/compose/folder.ts';
import { realImages, TITLE_PATH } from './blog-images.ts';

const LONG = { timeout: 900_000 };
const REFUSED = 'may only log in to its own add-ons';

const cluster = useCluster(1, { KITH_RUNTIME: 'docker', ...NO_POLICY, ...QUICK_RELEASES });
const ash = cluster.peer('ash');
const ui = useDashboard(cluster);

afterAll(async () => {
  cluster.killAll();
  await removeFromEngine(ash.dir);
}, LONG.timeout);

const kith = (line: string): Promise<string> => ash.kith(line.split(' '));
const configOf = (app: string) => ash.call<Record<string, string>>(`/apps/${app}/config-vars`);

/** Both streams, whether or not it fails. */
async function said(args: readonly string[], cwd = '/'): Promise<string> {
  const { stdout, stderr } = await ash.tryKith(args, { cwd, withinMs: LONG.timeout });
  return stdout + stderr;
}

const inside = async (app: string, script: string): Promise<string> =>
  (await ash.tryKith(['ps:exec', '-a', app, '--dyno', 'web.1', `(${script}) 2>&1`])).stdout;
const sql = (url: string, query: string): string => `psql -qtA "${url}" -c "${query}"`;

test("an app's copy has its data, login and own add-ons", LONG, async () => {
  // An open dashboard would poll all the time.
  await ui.page.goto('about:blank');
  await kith('apps:create shop --no-remote --buildpack procfile');
  for (const service of ['kith-postgresql', 'kith-redis'])
    await kith(`addons:create ${service} --wait -a shop`);
  const { DATABASE_URL = '' } = await configOf('shop');
  await kith(`config:set -a shop SQL=${DATABASE_URL.replace('postgres:', 'postgresql+psycopg:')}`);
  await kith('volumes:create uploads -a shop');
  await kith('volumes:mount uploads web:/app/uploads -a shop');
  await kith('routing:set basic-auth:ada=lovelace allow=127.0.0.1 -a shop');
  await kith('domains:add www.shop.example -a shop');
  writeFiles(join(cluster.dir, 'shop'), {
    Procfile: `release: ${sql('$DATABASE_URL', 'CREATE TABLE IF NOT EXISTS runs (); INSERT INTO runs DEFAULT VALUES')}
web: exec python3 -m http.server $PORT
worker: exec sleep 9999`,
  });
  await deploy(ash, 'shop', join(cluster.dir, 'shop'));
  await kith('ps:scale worker=1 -a shop');
  await ash.kith(['schedule:add', '@yearly', 'true', '-a', 'shop']);
  const before = await formationMet(ash, 'shop', 2);
  await inside(
    'shop',
    'printf "PG=$DATABASE_URL\\nRE=$REDIS_URL\\n" >uploads/.env; redis-cli -u $REDIS_URL SET cat Tom',
  );

  const output = await said(['apps:copy', 'shop', 'shop-staging', '--with-data']);
  expect(output).toContain('worker of shop-staging is paused');
  expect(output).toContain('The jobs of shop-staging are paused');
  expect(output).toContain('has no domain www.shop.example');
  expect((await ash.dynos('shop-staging')).map(({ name }) => name)).toEqual(['web.1']);
  expect((await ash.dynos('shop')).map(({ id }) => id)).toEqual(
    expect.arrayContaining(before.map(({ id }) => id)),
  );
  expect((await ash.request('shop-staging')).status).toBe(401);
  expect(await ash.call('/kith/apps/shop-staging/routing/hashes')).toEqual(
    await ash.call('/kith/apps/shop/routing/hashes'),
  );
  const own = await configOf('shop-staging');
  expect(own['DATABASE_URL']).not.toBe(DATABASE_URL);
  expect(own['SQL']).toBe(own['DATABASE_URL']?.replace('postgres:', 'postgresql+psycopg:'));
  // The release command has run only in the original.
  for (const mode of ['require', 'disable'])
    expect(
      await inside('shop-staging', sql(`$DATABASE_URL?sslmode=${mode}`, 'SELECT count(*) FROM runs')),
    ).toBe('1\n');
  expect(await inside('shop-staging', 'redis-cli -u $REDIS_URL GET cat')).toContain('Tom');
  expect(await inside('shop-staging', 'redis-cli --tls --insecure -u $REDIS_URL GET cat')).toContain('Tom');
});

test(
  "a copied file's URLs do not lead to the original's databases, until the copy is opened",
  LONG,
  async () => {
    const query = (mode: string): string =>
      `. uploads/.env; ${sql(`$PG?sslmode=${mode}`, "SELECT 'reached'")}`;
    expect(await inside('shop', query('require'))).toBe('reached\n');
    for (const mode of ['require', 'prefer', 'disable'])
      expect(await inside('shop-staging', query(mode))).toContain(REFUSED);
    expect(await said(['run', '-a', 'shop-staging', query('prefer')])).toContain(REFUSED);
    expect(await inside('shop-staging', '. uploads/.env; redis-cli -u $RE GET cat')).not.toContain('Tom');
    expect(
      await said('volumes:share uploads web:/app/live -a shop --with shop-staging'.split(' ')),
    ).toContain('is an isolated copy');
    await kith('features:enable open-copy -a shop-staging');
    await expect.poll(() => inside('shop-staging', query('prefer')), { timeout: 30_000 }).toBe('reached\n');
    await kith('features:disable open-copy -a shop-staging');
  },
);

test('a repeat keeps the data of a finished copy, and never takes another app', LONG, async () => {
  await inside('shop-staging', 'echo mine >uploads/note');
  expect(await said(['apps:copy', 'shop', 'shop-staging', '--with-data'])).toContain('keeps its data');
  expect(await inside('shop-staging', 'cat uploads/note')).toBe('mine\n');
  expect(await said(['apps:copy', 'shop-staging', 'shop'])).toContain('is not a copy of');
});

test(
  'a repeat finishes an interrupted copy, whose empty database gets the release command',
  LONG,
  async () => {
    await ash.call('/kith/apps/shop/app-copies', { method: 'POST', body: '{"name": "shop-empty"}' });
    await kith('addons:create kith-postgresql --wait -a shop-empty');
    await kith('apps:copy shop shop-empty');
    expect(
      await inside('shop-empty', `ls -A uploads; ${sql('$DATABASE_URL', 'SELECT count(*) FROM runs')}`),
    ).toBe('1\n');
    await kith('apps:destroy -a shop-empty --confirm shop-empty');
  },
);

test('a copy whose vars point to an outside database names them, and stays stopped', LONG, async () => {
  await kith('apps:create crm --no-remote --buildpack procfile');
  await kith('config:set -a crm ORDERS=mysql://crm:secret@db.example.invalid/crm');
  writeFiles(join(cluster.dir, 'crm'), { Procfile: 'release: true\nweb: exec python3 -m http.server $PORT' });
  await deploy(ash, 'crm', join(cluster.dir, 'crm'));
  const output = await said(['apps:copy', 'crm', 'crm-staging']);
  expect(output).toMatch(/outside the copy: ORDERS.*stays stopped/s);
  expect(output).not.toMatch(/secret|Running release command/);
  await kith('config:set -a crm-staging MODE=trial');
  expect(await ash.call('/apps/crm-staging/formation')).not.toContainEqual(
    expect.objectContaining({ quantity: 1 }),
  );
  expect(await ash.dynos('crm-staging')).toEqual([]);
  for (const app of ['crm', 'shop', 'shop-staging']) await kith(`ps:scale web=0 -a ${app}`);
});

test(
  "the dashboard copies WordPress, and the copy never takes the original's domain or database",
  LONG,
  async () => {
    await using images = await realImages(cluster.dir);
    await images.publish('1');
    await kith('networks:allow 127.0.0.1');
    await kith(`registries:add ${images.host} --plain-http --shared`);
    const cwd = join(cluster.dir, 'family');
    writeFiles(cwd, {
      '.env': 'PASSWORD=hunter2',
      'compose.yaml': `services:
  site:
    image: ${images.host}/library/wordpress
    ports: ['80']
    volumes: ['html:/var/www/html']
    networks: [default, proxy]
    depends_on: [db]
    environment: {WORDPRESS_DB_HOST: db, WORDPRESS_DB_PASSWORD: '\${PASSWORD}'}
    x-kith:
      domains: [www.family.example]
      routing: {'header:X-Site': family}
      jobs: [{schedule: '0 3 * * *', command: 'echo $$HOME', timeout_seconds: 60}]
      backups: [{volume: html, to: ash, keep: 3}]
  cron:
    image: ${images.host}/library/wordpress
    entrypoint: [sleep, '9999']
    init: true
    volumes: ['html:/var/www/html']
  db:
    image: ${images.host}/library/mariadb
    container_name: family-database
    networks: [default, proxy]
    volumes: ['database:/var/lib/mysql']
    environment: {MARIADB_DATABASE: wordpress, MARIADB_USER: wordpress, MARIADB_PASSWORD: '\${PASSWORD}'}
networks:
  proxy: {external: true}
volumes:
  html:
  database:
`,
    });
    const up = (...args: string[]): Promise<string> => said(['compose:up', ...args], cwd);
    expect(await up('--dry-run')).toMatch(/domain www.family.example.*--allow backups/s);
    await ash.kith(['compose:up', '--allow', 'backups'], { cwd, withinMs: LONG.timeout });
    expect(await up()).toContain('Nothing to change');
    await expect
      .poll(() => images.setTitle(ash, 'Recipes').then(() => true), { timeout: 120_000 })
      .toBe(true);
    await answers(ash, 'family-site', /Recipes/, TITLE_PATH);

    await ui.outlastNetworkChanges();
    ui.page.setDefaultTimeout(400_000);
    await ui.go('projects/family');
    await ui.act('Copy family', { 'Name of the copy': 'trial', 'Copy the data too': true }, 'Copy');
    await ui.page.locator('[role=status] .notice:not(.info)').waitFor();
    expect(await ui.page.locator('main').innerText()).toMatch(
      /trial is running.*worker of trial-cron is paused/s,
    );
    const index = JSON.parse(await answers(ash, 'trial-site', /Recipes/, TITLE_PATH)) as { home: string };
    expect(index.home).toContain('//trial-site.');

    // The copy has the original's password, and uses the same names.
    const rename = `<?php $db = new mysqli("family-database", "wordpress", "hunter2", "wordpress"); $db->query("UPDATE wp_options SET option_value = \\"Trial\\" WHERE option_name = \\"blogname\\""); echo "renamed";`;
    expect(await inside('trial-site', `printf %s '${rename}' >/var/www/html/rename.php`)).toBe('');
    await answers(ash, 'trial-site', /^renamed$/, '/rename.php');
    await answers(ash, 'trial-site', /"name":"Trial"/, TITLE_PATH);
    await answers(ash, 'family-site', /"name":"Recipes"/, TITLE_PATH);
    expect(await inside('trial-site', 'getent hosts family-db-1 || echo unknown')).toBe('unknown\n');

    await kith('domains:remove www.family.example -a family-site');
    expect(await up('-p', 'trial', '--allow', 'all')).toContain('Nothing to change');
    expect(await kith('domains -a trial-site')).not.toContain('www.family.example');
    expect(await ash.dynos('trial-cron')).toEqual([]);
    expect(await said('names:set --group family -a trial-site'.split(' '))).toContain('is an isolated copy');

    await kith('domains:add family.example -a family-site');
    const described = await kith('apps:describe -a family-site');
    expect(described).toMatch(/x-kith:.*- family.example.*echo \$\$HOME/s);
    writeFiles(cwd, { 'compose.override.yaml': described });
    await kith('domains:add www.family.example -a family-site');
    expect(await up()).toContain('Nothing to change');
  },
);
