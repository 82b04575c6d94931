// @module-tag docker
/* Hands over a real WordPress. The first run packs its images from Debian's packages. */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ProgramRegistry } from '../../scripts/catalogue/program-registry.ts';
import { KITH } from '../../scripts/lib/agent-process.ts';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { must, run } from '../../scripts/lib/kith.ts';
import { answers } from '../cluster/apps.ts';
import { useCluster } from '../cluster/cluster.ts';
import { eventually } from '../helpers/eventually.ts';
import { freePort } from '../helpers/free-port.ts';
import { startRegistry } from '../helpers/images.ts';
import { TITLE_PATH } from './blog-images.ts';

type Exported = { readonly path: string; readonly included: string[]; readonly notes: string[] };

const LONG = { timeout: 900_000 };
const WITHIN = { withinMs: LONG.timeout };
const cluster = useCluster(1, { KITH_RUNTIME: 'docker' });
const ash = cluster.peer('ash');
const folders: string[] = [];
let registry: ProgramRegistry;
let mirror: string;

beforeAll(async () => {
  mirror = `127.0.0.1:${await freePort()}`;
  registry = new ProgramRegistry(null, cluster.dir, mirror);
  await eventually(async () => (await fetch(`http://${mirror}/v2/`)).ok);
  for (const image of ['wordpress:apache', 'mariadb:11.8']) await registry.push(image);
  await ash.kith(['networks:allow', '127.0.0.1']);
  await ash.kith(['registries:add', mirror, '--plain-http', '--shared']);
}, LONG.timeout);

afterAll(async () => {
  cluster.killAll();
  registry[Symbol.dispose]();
  for (const folder of folders)
    await compose(folder, 'down', '--volumes', '--timeout=0', '--rmi=all').catch(() => {});
  await removeFromEngine(ash.dir);
}, LONG.timeout);

async function compose(cwd: string, ...words: readonly string[]): Promise<string> {
  return must(await run('docker-compose', words, { cwd, ...WITHIN })).stdout.trim();
}

function exportApp(app: string): Promise<Exported> {
  return ash.json(['export', app, '-o', join(cluster.dir, `${app}${process.pid}`)], WITHIN);
}

/** Follows the folder's README, and returns the site's address. */
async function start(path: string): Promise<string> {
  folders.push(path);
  const address = `127.0.0.1:${await freePort()}`;
  await writeFile(join(path, '.env'), `WEB_ADDRESS=${address}\nWEB_URL=http://${address}\n`);
  const [load = ''] = /tar .*docker load/.exec(await readFile(join(path, 'README.md'), 'utf8')) ?? [];
  must(await run('sh', ['-c', load], { cwd: path, ...WITHIN }));
  await compose(path, 'up', '-d');
  return `http://${address}`;
}

function read(url: string): Promise<string> {
  return eventually(
    async () => {
      const response = await fetch(url, { redirect: 'error' });
      expect(response.status).toBe(200);
      return await response.text();
    },
    { withinMs: 120_000 },
  );
}

async function install(app: string, title: string): Promise<void> {
  const form = `weblog_title=${title}&user_name=admin&admin_email=admin@example.com`;
  const url = `${ash.agent.ready.http}/wp-admin/install.php?step=2`;
  must(
    await run('curl', ['-fsS', '--noproxy', '*', '-H', `Host: ${app}.localhost`, '-d', form, url], WITHIN),
  );
  await answers(ash, app, new RegExp(title), TITLE_PATH);
}

test("Compose runs the catalogue's WordPress with its database, and without a stack", LONG, async () => {
  await ash.kith(
    ['catalogue:install', 'wordpress', '--name', 'blog', '--mirror', mirror, '--allow', 'all'],
    WITHIN,
  );
  await install('blog', 'Plums');
  await ash.kith(['ps:exec', '-a', 'blog', 'printf "Boil them" >/var/www/html/jam.txt']);

  const { path, included } = await exportApp('blog');
  expect(included).toEqual(['blog-db']);
  expect((await readdir(join(path, 'images'))).filter((name) => name.startsWith('stack'))).toEqual([]);
  const site = await start(path);
  expect(JSON.parse(await read(site + TITLE_PATH))).toMatchObject({ name: 'Plums', home: site });
  expect(await read(`${site}/jam.txt`)).toBe('Boil them');
  await answers(ash, 'blog', /Plums/, TITLE_PATH);

  await compose(path, 'exec', '-T', 'app', 'sh', '-c', 'printf "Add sugar" >jam.txt');
  await compose(path, 'down');
  await compose(path, 'up', '-d');
  expect(await read(`${site}/jam.txt`)).toBe('Add sugar');
  await compose(path, 'stop');
  await ash.kith(['compose:down', '-p', 'blog'], WITHIN);
});

test('Compose runs WordPress with the data of its MySQL add-on', LONG, async () => {
  await ash.kith(['apps:create', 'shop', '--no-remote']);
  await ash.kith(['addons:create', 'kith-mysql', '--wait', '-a', 'shop'], WITHIN);
  await ash.kith(['ps:set', 'web', 'root=true', '-a', 'shop']);
  await ash.kith(['deploy', `${mirror}/library/wordpress:apache`, '-a', 'shop'], WITHIN);
  await install('shop', 'Pears');
  const view = "CREATE VIEW title AS SELECT option_value FROM wp_options WHERE option_name = 'blogname'";
  await ash.kith(['mysql:cli', '-a', 'shop'], { input: view });

  const { path, notes } = await exportApp('shop');
  expect(notes).toEqual([expect.stringMatching(/pulls mariadb:\d+\.\d+ from Docker Hub/)]);
  expect(await readFile(join(path, 'config.yaml'), 'utf8')).not.toMatch(/kith\.internal|kith_[\da-f]{8}/);
  // Stands in for Docker Hub's image.
  const image = `${mirror}/library/mariadb:11.8`;
  await writeFile(
    join(path, 'compose.override.yaml'),
    JSON.stringify({ services: { 'addon-mysql': { image } } }),
  );
  const site = await start(path);
  expect(JSON.parse(await read(site + TITLE_PATH))).toMatchObject({ name: 'Pears' });
  const viaVars = 'echo "mysql://$DB_USERNAME:$DB_PASSWORD@$DB_HOST:$DB_PORT/$DB_DATABASE $DATABASE_URL"';
  const [parts, url] = (await compose(path, 'exec', '-T', 'web', 'sh', '-c', viaVars)).split(' ');
  expect(parts).toBe(url);
  const query =
    'MYSQL_PWD=$PASSWORD mariadb --no-defaults -N -h 127.0.0.1 -u app app -e "SELECT * FROM title"';
  expect(await compose(path, 'exec', '-T', 'addon-mysql', 'sh', '-c', query)).toBe('Pears');
  await compose(path, 'stop');
});

test('takes only the services that an app needs, and only with the rights on them', LONG, async () => {
  const cwd = join(cluster.dir, 'agency');
  await mkdir(cwd);
  await using small = await startRegistry();
  await small.allow(ash);
  const image = await small.push('idle', { config: { Cmd: ['sleep', '1000'] } });
  const services = {
    ada: 'ports: [80], depends_on: [ada-db], environment: { CACHE: "redis://cache" }',
    'ada-db': 'expose: [3306]',
    cache: 'expose: [6379]',
    bob: 'ports: [80]',
  };
  const lines = Object.entries(services).map(([name, keys]) => `  ${name}: { image: "${image}", ${keys} }\n`);
  await writeFile(join(cwd, 'compose.yaml'), `services:\n${lines.join('')}`);
  await ash.kith(['compose:up', '--no-start'], { cwd, ...WITHIN });

  const { token } = await ash.json<{ token: string }>([
    'tokens:create',
    'ada@example.com',
    '--role',
    'collaborator',
  ]);
  const asAda = { cwd, env: { KITH_HOST: ash.api, KITH_TOKEN: token }, ...WITHIN };
  await ash.kith([
    'access:add',
    'ada@example.com',
    '--permissions',
    'view,deploy,operate',
    '-a',
    'agency-ada',
  ]);
  await ash.kith(['access:add', 'ada@example.com', '--permissions', 'view', '-a', 'agency-cache']);
  expect((await run(KITH, ['export', 'agency-ada'], asAda)).stderr).toMatch(/deploy.*--skip\s+agency-cache/s);
  expect(await readdir(cwd)).toEqual(['compose.yaml']);
  const partial = must(await run(KITH, ['export', 'agency-ada', '--skip', 'agency-cache', '--json'], asAda));
  expect(JSON.parse(partial.stdout)).toMatchObject({
    included: [],
    notes: expect.arrayContaining([expect.stringContaining('may lack services')]),
  });

  const { path, included, notes } = await exportApp('agency-ada');
  expect(included.toSorted()).toEqual(['agency-ada-db', 'agency-cache']);
  expect(notes).toContainEqual(expect.stringMatching(/--with APP: agency-bob$/));
  expect(await compose(path, 'config', '--services')).not.toContain('bob');
  expect((await ash.tryKith(['export', 'agency'])).stderr).toMatch(/is a project.*agency-ada/s);
  expect((await ash.tryKith(['export', 'agency-ada', '--with', 'blog'])).stderr).toContain(
    'no other app "blog"',
  );
});
