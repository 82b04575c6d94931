// @module-tag bubblewrap
// @module-tag postgresql
// @module-tag python
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { VolumeResource } from '../../src/api/data/volume.ts';
import type { ReleaseResource } from '../../src/api/deploys/release.ts';
import type { ServerStatus } from '../../src/api/servers/status-types.ts';
import { eventually } from '../helpers/eventually.ts';
import { siteInvite, siteWhen } from '../helpers/sites.ts';
import { answers, deploy } from './apps.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';
import { SERVER } from './till-app.ts';

const TEST = { timeout: 600_000 };
const cluster = useCluster(1);
const office = cluster.peer('ash');
const [first, second, third] = [
  cluster.stranger('first'),
  cluster.stranger('second'),
  cluster.stranger('third'),
];
let invite = '';

async function deployTill(peer: Peer, version: string): Promise<void> {
  const dir = join(cluster.dir, 'till');
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, 'Procfile'), `web: python3 till.py ${version}\nrelease: python3 till.py migrate\n`);
  writeFileSync(join(dir, 'till.py'), SERVER);
  await deploy(peer, 'till', dir);
}

function run(peer: Peer, line: string): Promise<string> {
  return peer.kith([...line.split(' '), '-a', 'till']);
}

function until<Resource>(peer: Peer, path: string, holds: (found: Resource) => boolean): Promise<Resource> {
  return eventually(
    async () => {
      const found = await peer.call<Resource>(path);
      if (holds(found)) return found;
      throw new Error(JSON.stringify(found));
    },
    { withinMs: 2 * WAIT_MS, everyMs: 300 },
  );
}

test('a new site sets up its own database and volume unattended', TEST, async () => {
  invite = await siteInvite(office, 'leeds', { boxes: 3 });
  await office.kith(['apps:create', 'till', '--no-remote', '--buildpack', 'procfile']);
  await Promise.all([
    first.start({ args: ['--join', invite] }),
    run(office, 'addons:create kith-postgresql --wait'),
  ]);
  await run(office, 'volumes:create data');
  await run(office, 'volumes:mount data web:/app/data');
  await run(office, 'config:set TILL_ID=7 --site leeds');
  // The office's numbers thus run ahead of the site's.
  for (const n of [1, 2]) await run(office, `config:set UNUSED=${n}`);
  await deployTill(office, 'good');
  await run(office, 'sites:deploy --first leeds --wait 0');

  await siteWhen(office, 'leeds', ({ releases }) => releases[0]?.outcome === 'live');
  await answers(first, 'till', /^good 7 0 0$/);
  expect((await first.request('till', '/sell')).body).toBe('good 7 1 1');
  expect(await run(first, 'config:get DATABASE_URL')).not.toBe(await run(office, 'config:get DATABASE_URL'));
});

test("a local admin's deploy shows at the office", TEST, async () => {
  await deployTill(first, 'local');
  await answers(first, 'till', /^local 7 1 1$/);
  const site = await siteWhen(office, 'leeds', ({ releases }) => releases[0]?.outcome === 'changed');
  expect(site.releases).toMatchObject([{ name: 'till', running: null }]);
  expect(await run(office, 'checks --site leeds')).toContain('kith checks:set --site leeds web');
});

test("a change of a var keeps the site's own code", TEST, async () => {
  for (const id of [8, 7]) {
    await run(office, `config:set TILL_ID=${id} --site leeds`);
    await answers(first, 'till', new RegExp(`^local ${id} 1 1$`));
    await siteWhen(office, 'leeds', ({ releases }) => releases[0]?.outcome === 'changed');
  }
});

test('a number that means other code at the site than at the office is refused', TEST, async () => {
  const { label } = await office.call<ReleaseResource>('/apps/till/releases/current');
  const atSite = (line: string) => office.tryKith([...line.split(' '), '--site', 'leeds', '-a', 'till']);
  for (const line of [`rollback ${label}`, `releases:retry ${label}`, `ps:canary ${label}=5%`])
    expect(await atSite(line)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(`Pass office-${label}`),
    });
  expect(await atSite(`releases:info ${label}`)).toMatchObject({
    status: 0,
    stderr: expect.stringContaining("the site's own number"),
  });
});

test(
  'with --go-back always, a release that starts to crash goes back while the office is gone',
  TEST,
  async () => {
    await office.kith(['sites:deploy', '--go-back', 'always', '-a', 'till']);
    await deployTill(office, 'broken');
    await answers(first, 'till', /^broken /);
    await Promise.all([second, third].map((box) => box.start({ args: ['--join', invite] })));
    // A box starts by itself, and joins the others only once it has reached the office.
    await cluster.allAlive([first, second, third]);
    office.kill();

    await eventually(async () => (await first.request('till', '/crash')).status !== 200);
    await answers(first, 'till', /^local 7 1 1$/);
    const releases = await first.call<readonly ReleaseResource[]>('/apps/till/releases');
    expect(releases.filter(({ description }) => description.startsWith('Rollback'))).toHaveLength(1);
    await eventually(async () =>
      (await run(first, 'logs -n 1500')).includes("Undoing the office's release: web.1 keeps crashing"),
    );
  },
);

test('boxes that joined later take over dyno, database and volume without the office', TEST, async () => {
  await first.kith(['protection:set', 'failover=fast']);
  for (const box of [second, third]) {
    await until<ServerStatus>(
      box,
      '/kith/providers/kith-postgresql/status',
      ({ survives }) => survives === 'automatic',
    );
    await until<VolumeResource>(
      box,
      '/kith/apps/till/volumes/data',
      ({ live_copy: copy }) => copy?.fails_over === true && copy.failover_wait_seconds === 30,
    );
  }
  first.kill();
  await until<VolumeResource>(second, '/kith/apps/till/volumes/data', ({ peer }) => peer.id !== first.id);
  expect(await answers(second, 'till', /^local /)).toBe('local 7 1 1');
});
