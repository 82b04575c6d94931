// @module-tag bubblewrap
// @module-tag postgresql
// @module-tag python
// @module-tag restic
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { officeScheduleId } from '../../src/data/backup-sites/office-schedule.ts';
import { eventually } from '../helpers/eventually.ts';
import { siteInvite, siteWhen } from '../helpers/sites.ts';
import { answers, deploy } from './apps.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import { SERVER } from './till-app.ts';

const TEST = { timeout: 600_000 };
const cluster = useCluster(1);
const office = cluster.peer('ash');
const [dead, heir, second] = [cluster.stranger('dead'), cluster.stranger('heir'), cluster.stranger('second')];
const run = (line: string): Promise<string> => office.kith([...line.split(' '), '-a', 'till']);
let [folder, invite] = ['', ''];

function backedUpAfter(time: number): ReturnType<typeof siteWhen> {
  return eventually(
    () => siteWhen(office, 'leeds', (site) => Date.parse(site.office_backup?.last_at ?? '') > time),
    { withinMs: 2 * WAIT_MS },
  );
}

test('one setting backs a site up at its office', TEST, async () => {
  await office.kith(['apps:create', 'till', '--no-remote', '--buildpack', 'procfile']);
  await Promise.all([
    dead.start({ args: ['--join', await siteInvite(office, 'leeds')] }),
    run('addons:create kith-postgresql --wait'),
  ]);
  await run('volumes:create data');
  await run('volumes:mount data web:/app/data');
  await run('config:set TILL_ID=7 --site leeds');
  const dir = join(cluster.dir, 'till');
  mkdirSync(dir);
  writeFileSync(join(dir, 'Procfile'), 'web: python3 till.py good\nrelease: python3 till.py migrate\n');
  writeFileSync(join(dir, 'till.py'), SERVER);
  await deploy(office, 'till', dir);
  await run('sites:deploy --first leeds --wait 0');
  await answers(dead, 'till', /^good 7 0 0$/);
  expect((await dead.request('till', '/sell')).body).toBe('good 7 1 1');
  await dead.kith(['domains:add', 'till.leeds.test', '-a', 'till']);
  expect(await office.kith(['sites'])).not.toContain('BACKUP');

  await office.kith(['protection:set', 'sites=on']);
  folder = join(office.dir, `backups-site.${(await backedUpAfter(0)).id}`);
  expect(await office.kith(['sites'])).toContain('BACKUP');
});

test('both ends warn that removing the site costs its backups', TEST, async () => {
  expect((await office.tryKith(['sites:remove', 'leeds'])).stderr).toContain('can never be restored');
  expect((await dead.tryKith(['sites:remove', 'leeds'])).stderr).toContain('loses any backups');
});

test('an admin backs it up at once', TEST, async () => {
  const [before, startedAt] = [readdirSync(folder), Date.now()];
  const schedule = officeScheduleId((await backedUpAfter(0)).id);
  expect(await office.kith(['backups', '--site', 'leeds'])).toContain(schedule);
  await office.kith(['backups:run', schedule, '--site', 'leeds']);
  await backedUpAfter(startedAt);
  // The replacement must notice this loss.
  for (const name of readdirSync(folder))
    if (name.endsWith('.age') && !before.includes(name)) rmSync(join(folder, name));
});

test('a replacement stays closed while the backups are missing', TEST, async () => {
  dead.kill();
  renameSync(folder, `${folder}.away`);
  invite = await siteInvite(office, 'leeds', { replace: true });
  await heir.start({ args: ['--join', invite] });
  await siteWhen(office, 'leeds', (site) => site.office_backup?.failure?.includes('is missing') === true);
  await second.start({ args: ['--join', invite] });
  expect(await office.kith(['sites'])).toContain('Its restore failed');
  expect(await heir.call('/apps')).toEqual([]);
});

test('it becomes the site again, even if it is killed meanwhile', TEST, async () => {
  renameSync(`${folder}.away`, folder);
  await eventually(
    async () =>
      /unpacking|searching|volume|switching/.test(JSON.stringify(await heir.call('/kith/cluster/restore'))) ||
      (await heir.call<readonly unknown[]>('/apps')).length > 0,
    { withinMs: WAIT_MS, everyMs: 100 },
  );
  heir.kill();
  const killedAt = Date.now();
  await heir.start({ args: ['--join', invite] });
  expect(await answers(heir, 'till', /^good /)).toBe('good 7 1 1');
  expect(await heir.kith(['domains', '-a', 'till'])).toContain('till.leeds.test');
  await siteWhen(
    office,
    'leeds',
    ({ hosts, releases }) => hosts.length === 2 && releases[0]?.outcome === 'live',
  );
  expect((await backedUpAfter(killedAt)).office_backup?.failure).toMatch(/was missing, so the box restored/);
  expect(readdirSync(folder).filter((name) => name.endsWith('.restic'))).toHaveLength(1);
});
