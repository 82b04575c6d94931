import { expect, test } from 'vitest';
import { planAsCopy } from '../../../cli/lib/deploys/compose/plan/plan-copy.ts';
import { copiedSetup } from '../../../cli/lib/deploys/copies/copied-setup.ts';
import {
  addonReplacements,
  outsideDatabases,
  repointVars,
} from '../../../cli/lib/deploys/copies/copied-vars.ts';
import { kithFields } from '../../../src/deploys/setups/kith-fields.ts';
import { plan } from '../compose/plan.ts';

test("vars with parts of an add-on's URL point to the copy's add-on", () => {
  const varsFor = (mark: string, port: number, path: string) => {
    const [user, password] = [`kith_${mark.repeat(32)}_a`, mark.repeat(24)];
    return {
      URL: `redis://${user}:${password}@kith.internal:${port}/${path}`,
      BROKER: `rediss://:${password}@kith.internal:${port}/${path}?x=1`,
      PLACE: `kith.internal:${port}`,
      USER: user,
      PASSWORD: password,
      WORKERS: '2',
    };
  };
  const [before, after] = [varsFor('a', 62_001, '2'), varsFor('b', 62_002, '3')];
  expect(repointVars(before, new Map(addonReplacements(before.URL, after.URL)))).toEqual(after);
});

test('finds the vars that name a database outside the copy', () => {
  const outside = {
    A: 'postgresql+psycopg://u:p@ss@db.example.com/x',
    B: 'jdbc:mysql://10.0.0.5:3306/x',
    C: 'mongodb+srv://cluster.example.net',
    D: 'redis://kith.internal:62999',
    E: 'pgsql:host=db.example.com;dbname=x',
    WORDPRESS_DB_HOST: 'rds.example.com:3306',
    PGHOST: 'other',
    PHOENIX: 'ecto://u:p@db.example.com/x',
    TURSO: 'libsql://shop.example.io',
    GO: 'u:p@tcp(db.example.com:3306)/x',
    ORACLE: 'jdbc:oracle:thin:@//db.example.com:1521/x',
    DOTNET: 'Data Source=db.example.com;Initial Catalog=x',
    LIBPQ: 'postgres:///x?host=db.example.com',
    DATABASE_URL: 'https://db.example.com/x',
    KITH_DOTTED_spring_2Eredis_2Ehost: 'cache.example.com',
  };
  const inside = {
    F: 'postgres://u:p@kith.internal:62001/x',
    G: 'redis://cache:6379',
    DB_HOST: 'kith.internal',
    MYSQL_HOST: 'cache',
    MYSQL_ROOT_HOST: '%',
    REDIS_HOST: 'localhost',
    SMTP_HOST: 'mail.example.com',
    SITE: 'https://example.com',
    H: 'u:p@tcp(cache:3306)/x',
    I: 'Server=tcp:cache,1433;Database=x',
    DB_URL: 'sqlite://data.db',
    DB_DSN: 'postgres:///x?host=/run/postgresql',
    DB_CONNECTION_STRING: 'Data Source=app.db',
  };
  expect(outsideDatabases({ ...outside, ...inside }, ['cache', 'kith.internal:62001'])).toEqual(
    Object.keys(outside),
  );
});

test("a copy's set-up keeps the login, and refers to no other app's data", () => {
  const original = kithFields.parse({
    domains: ['shop.example'],
    routing: { allow: 'home', 'basic-auth:ada': null, 'path:shop.example/api': 'api' },
    shares: [
      { volume: 'shop-db/dumps', mount: 'web:/dumps' },
      { volume: 'media/photos', mount: 'web:/photos' },
    ],
    containers: { web: { privileges: [{ kind: 'folder', name: 'nas', path: '/nas', readonly: false }] } },
    names: { group: 'shop', networks: ['proxy', 'shop_default'] },
    features: ['open-copy'],
  });
  const { kith, borrowed, left } = copiedSetup(original, 'trial', new Map([['shop-db', 'trial-db']]));
  expect(kith).toEqual({
    routing: { allow: 'home', 'basic-auth:ada': null },
    volumes: { 'media-photos': {} },
    shares: [
      { volume: 'trial-db/dumps', mount: 'web:/dumps' },
      { volume: 'media-photos', mount: 'web:/photos' },
    ],
    containers: { web: { privileges: [] } },
    names: { group: 'trial', services: [], networks: ['trial_default'] },
    features: [],
    pins: {},
  });
  expect(borrowed).toEqual({ 'media-photos': 'media/photos' });
  expect(left).toEqual(['domain shop.example', 'network proxy', expect.stringContaining('nas')]);
});

test("a project's copy pauses the workers, but not the servers", async () => {
  const original = await plan(`services:
  web: {image: shop, ports: [80], depends_on: [celery, search], environment: {PHP: 'php:9000'}}
  celery: {image: shop, command: celery worker}
  mailer: {image: mailer}
  php: {image: shop, command: php-fpm}
  search: {image: typesense, command: --data-dir /data}
  cache: {image: 'valkey/valkey:8'}`);
  const { services } = planAsCopy(() => original, { isolated: true })({});
  expect(services.flatMap(({ service, isPaused }) => (isPaused ? service : [])).sort()).toEqual([
    'celery',
    'mailer',
  ]);
});

test("x-kith takes app.json's fields with their types, and names a wrong one", async () => {
  const planWith = (fields: string) =>
    plan(`services: {web: {image: shop, ports: [80], x-kith: {${fields}}}}`);
  const { services, notes } = await planWith(
    "https: true, autosleep: 30, checks: {}, jobs: [{schedule: '@daily', command: 'true', timeout_seconds: 60}]",
  );
  expect(services[0]?.setup).toEqual({
    https: true,
    autosleep: 30,
    jobs: [{ schedule: '@daily', command: 'true', timeout_seconds: 60 }],
  });
  expect(notes.map(({ text }) => text)).toContain('Ignored. In a Compose file, use healthcheck');
  await expect(planWith('backups: [{volume: a, to: attic, kep: 3}]')).rejects.toThrow(
    /services.web.x-kith.backups.0.*Did you mean "keep"/,
  );
});
