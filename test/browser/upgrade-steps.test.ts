// @module-tag chromium
// @module-tag zstd
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { UpgradeStepsResource } from '../../src/api/hosts/upgrade-step.ts';
import { Cluster, WAIT_MS } from '../cluster/cluster.ts';
import { unpackAgent } from '../cluster/old-agents.ts';
import type { Peer } from '../cluster/peer.ts';
import { eventually } from '../helpers/eventually.ts';
import { linkSite, siteWhen } from '../helpers/sites.ts';
import { useDashboard } from './dashboard.ts';

const cluster = new Cluster(1);
const office = cluster.peer('ash');
const [leeds, york] = [cluster.stranger('leeds'), cluster.stranger('york')];

const finish = (line: string) => office.tryKith(['upgrade:finish', ...line.split(' ').filter(Boolean)]);
const listOf = (peer: Peer) => peer.call<UpgradeStepsResource>('/kith/upgrade/steps');
const leftAt = async (peer: Peer) => (await listOf(peer)).steps.map(({ id, state }) => `${id} ${state}`);
const STEP = 'patient-failover';

beforeAll(async () => {
  const program = join(await unpackAgent(15, join(cluster.dir, 'older')), 'cli', 'kith');
  await Promise.all([office, leeds, york].map((peer) => peer.start({ program })));
  await Promise.all([leeds, york].map((box) => linkSite(office, box, box.name)));
  for (const peer of [office, leeds, york]) {
    await peer.stop();
    await peer.start();
  }
  const haveReported = async () =>
    (await listOf(office)).sites?.filter(({ note }) => note === null).length === 2;
  await eventually(haveReported, { withinMs: WAIT_MS, everyMs: 250 });
  await office.kith(['upgrade:finish', 'new-features', '--confirm', 'upgrade']);
  for (const peer of [leeds, york])
    await peer.kith(['upgrade:finish', 'new-features', '--confirm', 'upgrade']);
});
const ui = useDashboard(cluster);
afterAll(() => cluster[Symbol.dispose]());

test('without a terminal, the command shows the steps and changes nothing', async () => {
  const before = await leftAt(office);
  const { stdout, stderr } = await finish('');
  expect(stdout).toMatch(/Gain:.*Cost:.*Scripts:.*patient-failover \(ready at leeds, york\)/s);
  expect(stderr).toContain('Add --confirm upgrade');
  expect(await leftAt(office)).toEqual(before);
  for (const command of ['doctor', 'upgrade:status'])
    expect((await office.tryKith([command])).stderr).toContain(`${STEP} (ready here and at 2 sites)`);
});

test('a mistyped subject is an error, but a step that is done is not', async () => {
  for (const line of ['server-scripts:kith-postgres', 'installation:nobody --decline', 'protection:on'])
    expect((await finish(line)).stderr).toContain('Unknown step');
  await office.kith(['upgrade:finish', `installation:${office.name}`, '--dry-run']);
});

test('--site declines a step at that site only', async () => {
  await office.kith(['upgrade:finish', STEP, '--site', 'york', '--decline']);
  expect(await leftAt(york)).toEqual([`${STEP} declined`]);
  for (const peer of [office, leeds]) expect(await leftAt(peer)).toEqual([`${STEP} pending`]);
});

test("a confirmation of an older list leaves a site's refusal alone", async () => {
  const body = JSON.stringify({ steps: [STEP], declined: [], site: 'york' });
  await office.call('/kith/upgrade/steps/actions/apply', { method: 'POST', body });
  expect(await leftAt(york)).toEqual([`${STEP} declined`]);
});

test('the dashboard declines a step, and takes that back', async () => {
  await leeds.stop();
  await siteWhen(office, 'leeds', ({ state }) => state === 'away');
  await ui.seesProblem('Show the steps');
  await ui.page.getByRole('link', { name: 'Show the steps' }).first().click();
  await ui.act(`Decline ${STEP}`, {}, 'Decline');
  await ui.page.getByText('2 declined steps').click();
  await ui.audit('upgrade-steps');
  expect(await leftAt(office)).toEqual([`${STEP} declined`]);
  await ui.act(`Apply ${STEP} after all`, {}, 'Apply');
  await ui.sees('no longer declined');
  expect(await leftAt(office)).toEqual([]);
});

test('a repeat finishes the site that was away, and --site the one that had declined', async () => {
  expect(await finish('--confirm upgrade')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('out of reach: leeds'),
  });
  await leeds.start();
  await siteWhen(office, 'leeds');
  expect(await office.json(['upgrade:finish', '--confirm', 'upgrade'])).toMatchObject({
    steps: [],
    sites: [{ steps: [] }, { steps: [{ id: STEP, state: 'declined' }] }],
  });
  await office.kith(['upgrade:finish', STEP, '--site', 'york', '--confirm', 'upgrade']);
  for (const peer of [leeds, york]) expect(await leftAt(peer)).toEqual([]);
});

test('the migration has turned the settings on, and the dashboard turns one off', async () => {
  await ui.act('Turn off release checks', {}, 'Turn off');
  expect(await office.call('/kith/cluster')).toMatchObject({
    settings: { 'check-releases': false, 'patch-stacks': true },
  });
});

test('shows a step of 50 sites once', async () => {
  const texts = { gain: 'Gain', cost: 'Cost', for_scripts: 'Nothing', note: null, command: null };
  const json: UpgradeStepsResource = {
    steps: [],
    sites: Array.from({ length: 50 }, (_, at) => ({
      name: `shop${at}`,
      steps: [{ ...texts, id: 'protection', state: 'failed', note: `Disk ${at} is full` }],
      note: null,
    })),
  };
  await ui.page.route('**/kith/upgrade/steps', (route) => route.fulfill({ json }));
  await ui.sees(/shop4 and 45 more.*50 notes/s);
  await ui.audit('upgrade-steps-of-many');
});
