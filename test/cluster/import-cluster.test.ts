// @module-tag postgresql
// @module-tag python
// @module-tag redis
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { ImportReport } from '../../cli/lib/deploys/import/import-apps.ts';
import { PlatformApi } from '../../cli/lib/deploys/import/platform/platform-api.ts';
import { must } from '../../scripts/lib/kith.ts';
import { IMPORT_FENCE_HEADER } from '../../src/api/import-fence.ts';
import { mysqlVars } from '../../src/lib/databases/mysql-vars.ts';
import type { Ran } from '../cli/run-kith.ts';
import { PeerCli } from '../deploys/import/peer-cli.ts';
import { answers, formationMet, writeApp } from './apps.ts';
import { useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';
import { Repo } from './repo.ts';
import { deployDiary } from './kept-data-story.ts';

const [oldCluster, newCluster] = [useCluster(1), useCluster(1)];
const [from, to] = [oldCluster.peer('ash'), newCluster.peer('ash')];
const [there, here] = [new PeerCli(from), new PeerCli(to)];
const drain = createServer((socket) => socket.resume().on('error', () => {}));
const caFile = join(newCluster.dir, 'old.pem');
const source = (): string => `--from ${from.api.replace('http:', 'https:')}`;
let repo: Repo;

/** The worker's last writes happen while it stops. */
const WORKER = `last() {
  sleep 1
  psql "$DATABASE_URL" -c "INSERT INTO notes VALUES ('last')"; redis-cli -u "$REDIS_URL" SET note last; echo last > data/note
  exit
}
trap last TERM
sleep 1000 & wait
`;
/** The fields that must be equal in both clusters. */
const COMPARED: Readonly<Record<string, readonly string[]>> = {
  '/apps/shop/formation': ['type', 'command', 'quantity', 'size'],
  '/apps/shop/domains': ['hostname'],
  '/apps/shop/log-drains': ['url'],
  '/apps/shop/collaborators': ['user', 'email', 'permissions', 'name'],
  '/apps/shop/features': ['name', 'enabled'],
  '/apps/shop/buildpack-installations': ['buildpack', 'url'],
  '/apps/shop/addon-attachments': ['name'],
  '/apps/shop/config-vars': ['GREETING'],
  '/apps/shop/pipeline-couplings': ['pipeline', 'name', 'stage'],
  '/apps/shop-staging/pipeline-couplings': ['pipeline', 'name', 'stage'],
  '/kith/apps/shop/jobs': ['schedule', 'time_zone', 'command', 'paused'],
  '/kith/apps/shop/volumes': ['name', 'mount', 'type', 'path'],
  '/kith/apps/shop/health-checks': ['type', 'checks', 'path', 'interval'],
  '/kith/apps/shop/autosleep': ['setting'],
};

beforeAll(async () => {
  await once(drain.listen(0, '127.0.0.1'), 'listening');
  await Promise.all(
    [there, here].flatMap((cli) =>
      ['postgresql', 'redis'].map((kind) => cli.run(`providers:run kith-${kind}`)),
    ),
  );
  writeFileSync(caFile, (await from.call<{ ca_cert: string }>('/kith/cluster')).ca_cert);
  for (const name of ['shop', 'shop-staging'])
    await there.run(`apps:create ${name} --no-remote --buildpack procfile`);
  const lines = [
    'addons:create kith-postgresql --wait',
    'addons:create kith-redis --wait',
    'config:set GREETING=hello',
    'domains:add www.example.com',
    `drains:add syslog://127.0.0.1:${(drain.address() as AddressInfo).port}`,
    'access:add eve@example.com --permissions view,deploy',
    'features:enable http-session-affinity',
    'pipelines:create store --stage production',
    'schedule:add @yearly true',
    'volumes:create data',
    'volumes:mount data worker:/app/data',
    'ps:autosleep 600',
    'routing:set allow=home redirect:www.example.com=example.com',
  ];
  for (const line of lines) await there.run(`${line} -a shop`);
  await there.run('pipelines:add store --stage staging -a shop-staging');
  await there.run('routing:set basic-auth:ada=secret path:/shop=shop -a shop-staging');
  await from.call('/kith/apps/shop/health-checks/web', { method: 'PUT', body: '{"path":"/","interval":7}' });
  const migrate = 'psql "$DATABASE_URL" -c "CREATE TABLE IF NOT EXISTS notes AS SELECT \'first\' AS note"';
  const files = {
    Procfile: `web: python3 server.py\nworker: exec bash worker\nrelease: ${migrate}\n`,
    worker: WORKER,
  };
  repo = await Repo.create(join(oldCluster.dir, 'repo'), files, writeApp(join(oldCluster.dir, 'app')));
  must(await repo.push(from, 'shop'));
  await there.run('ps:scale worker=1:standard-1x -a shop');
  await formationMet(from, 'shop', 2);
});
afterAll(() => void drain.close());

function described(peer: Peer): Promise<string[]> {
  return Promise.all(
    Object.entries(COMPARED).map(async ([path, fields]) =>
      JSON.stringify(await peer.call(path), [...fields]),
    ),
  );
}

test("needs the other cluster's own token and CA", async () => {
  expect((await here.try(`import shop ${source()}`)).stderr).toContain('KITH_FROM_TOKEN');
  here.env = there.env = { KITH_FROM_TOKEN: from.token };
  expect((await here.try(`import shop ${source()}`)).stderr).toContain('--from-ca');
  expect((await there.try(`import shop --from ${from.api}`)).stderr).toContain('both source and destination');
});

test('imports all apps except database servers, and leaves the source running', async () => {
  const dynos = await from.dynos('shop');
  const reports = await here.json<ImportReport[]>(`import --all ${source()} --from-ca ${caFile} --with-data`);
  expect(reports.map(({ app }) => app)).toEqual(['shop', 'shop-staging']);
  expect(reports[0]?.warnings.join()).not.toMatch(/Cannot|Skipped/);
  await answers(to, 'shop', /^one web.1 hello/);
  for (const path of ['shop', 'shop-staging'].map((app) => `/kith/apps/${app}/routing/hashes`))
    expect(await to.call(path)).toEqual(await from.call(path));
  expect(await here.quantities('shop')).toMatchObject({ web: 1, worker: 0 });
  expect((await from.dynos('shop')).map(({ id }) => id)).toEqual(dynos.map(({ id }) => id));
  expect(await repo.refsAt(to, 'shop')).toBe(await repo.refsAt(from, 'shop'));
});

test('warns that the cutover undoes the migrations of code that was deployed here', async () => {
  const plan = (): Promise<string> => here.run(`import shop --from ${from.api} --cutover --dry-run`);
  expect(await plan()).not.toContain('migrations');
  const record = await to.call<{ run: string }>('/kith/apps/shop/import');
  const { progress } = await to.call<{ progress: string }>('/kith/apps/shop/import/progress');
  const body = JSON.stringify({ ...record, progress: progress.replace('"slug":"', '"slug":"earlier') });
  await to.call('/kith/apps/shop/import', { method: 'PUT', body });
  expect(await plan()).toContain('migrations');
});

test('a cutover brings every setting, and the last writes of a stopping worker', async () => {
  const before = await described(from);
  expect(await here.run(`import shop ${source()} --from-ca ${caFile} --cutover -c shop`)).toMatch(
    /www.example.com +A /,
  );
  expect(await described(to)).toEqual(before);
  const read =
    'psql "$DATABASE_URL" -Atc "TABLE notes"; redis-cli --no-auth-warning -u "$REDIS_URL" GET note; cat data/note';
  expect(await to.kith(['ps:exec', '-a', 'shop', '-d', 'worker.1', read])).toBe('first\nlast\nlast\nlast\n');
  expect(await from.dynos('shop')).toEqual([]);
  expect(await from.call('/apps/shop')).toMatchObject({ maintenance: true });
  expect(await there.json('schedule -a shop')).toMatchObject([{ paused: true }]);
  const { releases } = await here.json<{ releases: unknown[] }>('import:info -a shop');
  expect(releases).toHaveLength((await from.call<unknown[]>('/apps/shop/releases')).length);
});

/** Runs `act` when the next import is about to download a database. */
function beforeDownload(act: () => Promise<unknown>): void {
  const spy = vi.spyOn(PlatformApi.prototype, 'stream').mockImplementation(async function (
    this: PlatformApi,
    ...call
  ) {
    spy.mockRestore();
    await act();
    return this.stream(...call);
  });
}

const cutOverCache = (): Promise<Ran> => here.try(`import cache --from ${from.api} --cutover -c cache`);

test('a cutover fails if the old app is restarted during the copy', async () => {
  await there.run('apps:create cache --no-remote');
  await there.run('addons:create kith-redis --wait -a cache');
  await here.run(`import cache --from ${from.api} --with-data`);
  beforeDownload(() => there.run('maintenance:off -a cache'));
  expect((await cutOverCache()).stderr).toContain('during the copy');
  expect(await to.call('/kith/apps/cache/import')).toMatchObject({ stage: 'preview' });
});

test('a cutover does not begin if the old app has changed since the plan', async () => {
  await there.run('addons:create kith-redis --as SECOND --wait -a cache');
  beforeDownload(() => there.run('config:set LATE=1 -a cache'));
  expect((await cutOverCache()).stderr).toMatch(/changed at\s[^]*meanwhile/);
  expect(await from.call('/apps/cache')).toMatchObject({ maintenance: false });
});

test('--abort restarts the old app, and stops the cutover', async () => {
  beforeDownload(() => here.run(`import cache --from ${from.api} --abort`));
  expect((await cutOverCache()).stderr).toContain('taken over');
  expect(await from.call('/apps/cache')).toMatchObject({ maintenance: false });
  expect(await to.call('/kith/apps/cache/import')).toMatchObject({ stage: 'preview' });
});

test('an earlier run can neither restart the old app nor replace the data', async () => {
  const { run } = await to.call<{ run: string }>('/kith/apps/cache/import');
  const [addon] = await to.call<{ id: string }[]>('/apps/cache/addons');
  const upload = request(`${to.api}/kith/addons/${addon?.id}/data`, {
    method: 'PUT',
    headers: { authorization: `Bearer ${to.token}`, [IMPORT_FENCE_HEADER]: `${run} cache` },
  });
  const refused = once(upload, 'response') as Promise<[IncomingMessage]>;
  upload.write('*2');
  beforeDownload(cutOverCache);
  expect((await cutOverCache()).stderr).toContain('taken over');
  expect(await from.call('/apps/cache')).toMatchObject({ maintenance: true });
  expect(await text((await refused)[0])).toContain('taken over');
  upload.destroy();
  expect((await here.try(`import cache --from ${from.api} --abort`)).stderr).toContain('final data');
});

test('import:finish names the data that was never copied', async () => {
  await there.run('apps:create files --no-remote');
  await there.run('volumes:create uploads -a files');
  await here.run(`import files --from ${from.api} --with-data`);
  expect((await here.try('import:finish -a files')).stderr).toContain('volume uploads was never copied');
});

test('an imported app finds the rows of a kept database', async () => {
  here.env = { KITH_FROM_TOKEN: from.token };
  await deployDiary(oldCluster.dir, from);
  await there.run('volumes:create data --from web.1 -a diary');
  await answers(from, 'diary', /^\[2, 2, True/);
  await here.run(`import diary --from ${from.api} --cutover -c diary`);
  // The app adds a row whenever it stops.
  await answers(to, 'diary', /^\[3, 3, True/);
});

test('an import refuses a volume that lacks the link to a kept database', async () => {
  const create = (link: string): Promise<unknown> =>
    from.call('/kith/apps/linked/volumes', {
      method: 'POST',
      body: JSON.stringify({ name: 'data', links: [link] }),
    });
  await there.run('apps:create linked --no-remote');
  await here.run(`import linked --from ${from.api}`);
  await here.run('volumes:create data -a linked');
  for (const link of ['a.db', '/app/../a.db', '/etc']) await expect(create(link)).rejects.toThrow('links');
  await create('/app/a.db');
  expect((await here.try(`import linked --from ${from.api}`)).stderr).toContain('lacks the link');
  await here.run('volumes:destroy data -a linked --confirm data');
  await here.run(`import linked --from ${from.api}`);
  expect(await to.call('/kith/apps/linked/volumes')).toMatchObject([{ links: ['/app/a.db'] }]);
});

test('a member who may not transfer slugs gets a new build', async () => {
  await there.run('apps:create blog --no-remote --buildpack procfile');
  await repo.commit({ Procfile: 'worker: sleep 1000\n' });
  must(await repo.push(from, 'blog'));
  const { token } = await here.json<{ token: string }>('tokens:create ada@example.com --role member');
  here.env = { ...here.env, KITH_TOKEN: token };
  await here.run(`import blog --as journal ${source()} --from-ca ${caFile}`);
  expect(await to.call('/apps/journal/builds')).toMatchObject([{ status: 'succeeded' }]);
});

test("reads with a saved login, and continues another user's import only on request", async () => {
  here.env = { HOME: newCluster.dir };
  await here.run(`login ${from.api}`, from.token);
  expect((await here.try(`import blog ${source()}`)).stderr).toContain('belongs to ada@example.com');
  expect(await here.run(`import blog --as journal ${source()}`)).toContain('Nothing has changed');
});

test('rejects a damaged slug transfer', async () => {
  const { slug } = await from.call<{ slug: { id: string } }>('/apps/shop/releases/current');
  const response = await fetch(`${from.api}/kith/apps/shop/slugs/${slug.id}/transfer`, {
    headers: { authorization: `Bearer ${from.token}` },
  });
  const whole = await response.arrayBuffer();
  for (const body of ['', 'nonsense', whole.slice(0, 700), whole.slice(0, -2_000)])
    await expect(to.call('/kith/slug-transfers/shop', { method: 'PUT', body })).rejects.toThrow(
      'Cannot accept the slug',
    );
});

test(
  'brings a MySQL add-on with its data, and gives the app its new vars',
  { tags: ['mariadb'] },
  async () => {
    here.env = { KITH_FROM_TOKEN: from.token };
    await there.run('apps:create press --no-remote');
    await there.run('addons:create kith-mysql:basic --wait -a press');
    const sql = (peer: Peer, input: string): Promise<string> =>
      peer.kith(['mysql:cli', '-a', 'press'], { input });
    await sql(from, "CREATE TABLE posts (title text); INSERT INTO posts VALUES ('Plums 🍑')");
    expect(await here.run(`import press --from ${from.api} --with-data`)).not.toMatch(/DB_|left out/);
    await sql(from, "INSERT INTO posts VALUES ('Pears')");
    await here.run(`import press --from ${from.api} --cutover --confirm press`);
    expect(await sql(to, 'SELECT title FROM posts')).toMatch(/Plums 🍑.*Pears/s);
    expect(await to.call('/apps/press/addons')).toMatchObject([{ plan: { name: 'kith-mysql:basic' } }]);
    const config = await to.call<Record<string, string>>('/apps/press/config-vars');
    expect(config).toMatchObject(mysqlVars(new URL(config['DATABASE_URL'] ?? '')));
  },
);
