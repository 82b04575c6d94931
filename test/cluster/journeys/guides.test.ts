// @module-tag curl
// @module-tag postgresql
// @module-tag python
/* Runs the commands of `docs/guides/`. Each guide continues with the cluster that the previous one left. */
import { globSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { split } from 'shlex';
import { expect, test, vi } from 'vitest';
import { findCommand } from '../../../cli/commands.ts';
import { parseArgs } from '../../../cli/lib/line/parse-args.ts';
import { must, run } from '../../../scripts/lib/kith.ts';
import type { BackupResource } from '../../../src/api/data/backup.ts';
import { PostgresProcess, query } from '../../data/addons/postgres-process.ts';
import { eventually } from '../../helpers/eventually.ts';
import { FakeHeroku } from '../../deploys/import/fake-heroku.ts';
import { herokuDatabase } from '../../deploys/import/heroku-data.ts';
import { PeerCli } from '../../deploys/import/peer-cli.ts';
import { answers, writeApp } from '../apps.ts';
import { WAIT_MS } from '../cluster.ts';
import { commandsOf, DOCS, GuideReader } from './guide-reader.ts';
import { Repo } from '../repo.ts';
import { writeVisitsApp } from '../visits-app.ts';
import { USERS_HOST, useJourney } from './journey.ts';

/** Commands that are only parsed, with the reason. */
const NOT_RUN = {
  'kith peers:add': 'needs SSH and systemd',
  'sudo kith service:install': 'needs systemd',
  'kith addresses:add': 'needs the network helper and a home network',
  'kith catalogue:install': 'needs Docker and the internet',
  'kith certs:issuer:set': "would let the agents call Let's Encrypt",
  'kith certs:auto:': "needs Let's Encrypt",
  'kith notify:': 'needs ntfy.sh',
};

/** The names that a reader types to confirm. The shell here has no terminal, so they go into `--confirm`. */
const CONFIRMATIONS = {
  'backups:restore': 'SPARE',
  'addons:destroy': 'blog',
  '--cutover': 'shop',
  'peers:recover': 'birch',
  'peers:replace': 'birch',
  'sites:remove': 'york',
};

const SERVER_STATUS = '/kith/providers/kith-postgresql/status';
/** The policy waits a minute for new dynos, and a site first sets up its database server. */
const PATIENTLY = { withinMs: 3 * WAIT_MS, everyMs: 250 };

vi.setConfig({ testTimeout: 900_000 });

const cluster = useJourney(3);
const [ash, birch, cedar] = [cluster.peer('ash'), cluster.peer('birch'), cluster.peer('cedar')];
const kith = (line: string): Promise<string> => ash.kith(split(line));
const nas = join(cluster.dir, 'nas');
let backupId = '';

function read(page: string, cwd = cluster.dir, more: Record<string, string> = {}): GuideReader {
  const env = {
    PATH: `${dirname(USERS_HOST.program)}:${process.env['PATH']}`,
    HOME: cluster.dir,
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? '',
    KITH_DATA: ash.dir,
    KITH_BACKUP_PASSPHRASE: 'a long passphrase',
    ...more,
  };
  return new GuideReader(page, async (line) => {
    if (Object.keys(NOT_RUN).some((start) => line.startsWith(start))) return '';
    if (line.startsWith('kith import ')) {
      // A cutover gives Heroku's dynos 30 s to exit. In this process, the CLI's waits are shorter.
      const cli = new PeerCli(ash);
      cli.env = more;
      return cli.run(adapt(line).replace('kith ', ''));
    }
    const { status, stdout, stderr } = await run('sh', ['-c', adapt(line)], { cwd, env, isBare: true });
    const hasFindings = line === 'kith doctor' && stdout.includes('✘');
    expect(status, `${line}\n${stdout}${stderr}`).toBe(hasFindings ? 1 : 0);
    return stdout;
  });
}

function adapt(line: string): string {
  const name = Object.entries(CONFIRMATIONS).find(([word]) => line.includes(word))?.[1];
  return (name === undefined ? line : `${line} --confirm ${name}`)
    .replace('hq.example.com', new URL(ash.agent.ready.api).host)
    .replace('--wait 10m', '--wait 0')
    .replace('BACKUP', backupId)
    .replace('/mnt/nas/kith', nas)
    .replace('localhost:8001', new URL(ash.agent.ready.http).host);
}

function until(path: string, expected: object): Promise<void> {
  return expect
    .poll(() => ash.call(path), { timeout: PATIENTLY.withinMs, interval: 500 })
    .toMatchObject(expected);
}

/** Waits for the first backup of an app or the cluster on the NAS. @returns its id */
async function firstBackup(app?: string): Promise<string> {
  const backup = await eventually(
    async () =>
      (await ash.call<BackupResource[]>('/kith/backups')).find(
        (each) => each.app?.name === app && each.sealed,
      ),
    PATIENTLY,
  );
  expect(backup).toMatchObject({ status: 'succeeded', error: null });
  return backup.id;
}

/** Stands in for a program of the catalogue. Its volume has a live copy, and a file with the time of its first start. */
async function installProgram(app: string, host: string): Promise<string> {
  const source = writeApp(join(cluster.dir, app));
  const start = 'test -s data/born || date +%s%N >data/born; cp data/born version; exec python3 server.py';
  writeFileSync(join(source, 'Procfile'), `web: ${start}\n`);
  await kith(`apps:create ${app} --no-remote --buildpack procfile`);
  await kith(`volumes:create data --peer ${host} -a ${app}`);
  await until(`/kith/apps/${app}/volumes`, [{ state: 'ready' }]);
  await kith(`volumes:mount data web:/app/data -a ${app}`);
  await ash.kith(['builds:create', '--source', source, '-a', app]);
  return answers(ash, app, /^\d+/);
}

async function visit(app: string): Promise<number> {
  return Number(await answers(ash, app, /^\d+$/));
}

test('every guide has a test below, and the commands that cannot run here parse', async () => {
  const guides = globSync('guides/*', { cwd: DOCS }).toSorted();
  const pages = [...guides, 'trouble/dead-host.md'];
  expect(guides).toEqual([
    'guides/app.md',
    'guides/homelab.md',
    'guides/leaving-heroku.md',
    // `test/docker/journeys/rented-server.test.ts` runs this one.
    'guides/rented-server.md',
    'guides/sites.md',
  ]);
  for (const start of Object.keys(NOT_RUN)) {
    const lines = pages.flatMap(commandsOf).filter((line) => line.startsWith(start));
    expect(lines, start).not.toEqual([]);
    for (const line of lines) {
      must(await run('sh', ['-n', '-c', line]));
      const [program, name = '', ...words] = split(line);
      if (program !== 'kith') continue;
      const command = await findCommand(name)?.load();
      if (command === undefined) throw new Error(`Unknown command: ${line}`);
      parseArgs(name, command, words);
    }
  }
});

test('the homelab guide ends with a backup, and a program that would fail over', async () => {
  mkdirSync(nas);
  const guide = read('guides/homelab.md');
  expect(await guide.through('kith catalogue')).toContain('memos');
  await guide.through('catalogue:install memos');
  await installProgram('memos', 'cedar');
  await guide.through('backups:schedule');
  await firstBackup();
  expect(readdirSync(nas).join()).toContain('kith-cluster-');
  await until('/kith/apps/memos/volumes', [{ live_copy: { fails_over: true } }]);
  // The last step needs Docker. test/cluster/folder-backups.test.ts covers its folder.
  expect(await guide.through('kith doctor')).toMatch(/Volume data of memos: live copy on (ash|birch)/);
});

test('the app guide ends with an app at its domain, and a backup that restores', async () => {
  // The primary belongs on the host that the last guide loses.
  await ash.kith(['providers:run', 'kith-postgresql', '--peer', 'birch']);
  await until(SERVER_STATUS, { survives: 'automatic' });
  const repo = await Repo.create(writeVisitsApp(join(cluster.dir, 'blog')), {});
  const guide = read('guides/app.md', repo.dir);
  expect(await guide.through('curl')).toMatch(/^\d+$/);
  await guide.through('backups:schedule');
  backupId = await firstBackup('blog');
  expect(await guide.through('kith backups')).toContain(backupId);
  expect(await guide.through('pg:psql')).toContain('visits');
  await guide.finish();
});

test('the Heroku guide moves an app with the rows that came after its preview', async () => {
  // The remaining guides need no backups, which only cost time.
  await kith('protection:set backups=off test-days=0');
  using heroku = await new FakeHeroku().start();
  await using postgres = await PostgresProcess.start();
  await postgres.offerTls();
  const database = await herokuDatabase(postgres, 'shop');
  await query(database, 'CREATE TABLE visits AS SELECT now() AS at FROM generate_series(1, 100)');
  const repo = await Repo.create(writeVisitsApp(join(cluster.dir, 'shop')), {});
  const commit = (await repo.git('rev-parse', 'HEAD')).trim();
  await repo.git('update-server-info');
  const shop = heroku.add('shop');
  shop.gitDir = join(repo.dir, '.git');
  shop.addon('heroku-postgresql:essential-0', 'DATABASE', database);
  shop.release('Deploy', { id: 'one' });
  shop.formation = [{ type: 'web', quantity: 1, size: 'Basic' }];
  Object.assign(shop.resources, {
    'slugs/one': { id: 'one', blob: { url: '' }, checksum: null, commit, process_types: {} },
    domains: [{ hostname: 'shop.example.com', kind: 'custom' }],
  });

  const guide = read('guides/leaving-heroku.md', repo.dir, heroku.env);
  expect(Number(await guide.through('curl'))).toBeGreaterThan(100);
  expect(heroku.writes).toEqual([]);
  await query(database, 'INSERT INTO visits SELECT now() FROM generate_series(1, 900)');
  expect(await guide.through('--cutover')).toContain('shop.example.com');
  expect(shop.formation).toMatchObject([{ quantity: 0 }]);
  const next = await repo.commit({ news: 'We have moved' });
  await guide.finish();
  expect(await kith('releases -a shop')).toContain(next.slice(0, 7));
  expect(await visit('shop')).toBeGreaterThan(1_000);
});

test('the guide for a dead host brings back its files and rows, and removes it', async () => {
  const page = await installProgram('wiki', 'birch');
  await kith('volumes:replicate data --peer ash --failover manual -a wiki');
  const visits = await visit('shop');
  await until(SERVER_STATUS, { survives: 'automatic' });
  birch.kill();
  await cluster.allAlive([ash, cedar]);
  await until('/kith/peers/birch', { state: expect.stringMatching(/^(down|gone)$/) });
  expect(await visit('shop')).toBeGreaterThan(visits);

  const guide = read('trouble/dead-host.md');
  expect(await guide.through('doctor')).toMatch(/kith (peers:recover birch|volumes:recover data -a wiki)/);
  await guide.finish();
  expect(await answers(ash, 'wiki', /^\d+/)).toBe(page);
  expect((await ash.peers()).map(({ name }) => name).toSorted()).toEqual(['ash', 'cedar']);
});

test('the guide for sites runs an app in two shops, and a bad release reaches only one', async () => {
  const [leeds, york] = [cluster.stranger('leeds'), cluster.stranger('york')];
  const outcome = (site: string, wanted: string) =>
    until(`/kith/sites/${site}`, { releases: [{ outcome: wanted }] });
  const repo = await Repo.create(writeVisitsApp(join(cluster.dir, 'till')), {});
  const guide = read('guides/sites.md', repo.dir);
  for (const box of [leeds, york])
    await box.start({ args: ['--join', (await guide.through('sites:add')).trim()] });
  await guide.through('sites:deploy');
  for (const site of ['leeds', 'york']) await outcome(site, 'live');
  for (const box of [leeds, york]) await answers(box, 'till', /^\d+$/);
  expect(await guide.through('kith ps')).toContain('leeds');
  expect(await guide.through('kith logs')).toContain('web.1');
  expect((await guide.through('kith run')).trim()).toBe('7');
  expect(await guide.through('pg:psql')).toContain('visits');
  expect(await guide.through('pg:info')).toContain('leeds');
  expect(await guide.through('kith peers')).not.toContain('cedar');

  const releases = await york.call('/apps/till/releases');
  await repo.commit({ Procfile: 'web: python3 server.py\nrelease: test -z "$TILL_ID"\n' });
  await guide.through('git push');
  await outcome('leeds', 'failed');
  expect(await york.call('/apps/till/releases')).toEqual(releases);
  await guide.through('kith rollback');
  await outcome('leeds', 'live');
  await guide.finish();
  for (const box of [leeds, york]) await answers(box, 'till', /^\d+$/);
});
