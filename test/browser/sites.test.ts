// @module-tag chromium
// @module-tag python
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { deploy, writeApp } from '../cluster/apps.ts';
import { useCluster } from '../cluster/cluster.ts';
import { siteInvite } from '../helpers/sites.ts';
import { useDashboard } from './dashboard.ts';

const cluster = useCluster(1);
const ui = useDashboard(cluster);

test('links to the page once the cluster has a site', async () => {
  const link = ui.page.getByRole('link', { name: 'Sites', exact: true });
  expect(await link.count()).toBe(0);
  await cluster.stranger('leeds').start({ args: ['--join', await siteInvite(ui.ash, 'leeds')] });
  await siteInvite(ui.ash, 'york');
  await link.click();
  await ui.sees(/leeds.*connected.*york.*invited/s);
});

test('deploys an app to sites, shows why it halted, and changes the rollout', async () => {
  const source = writeApp(join(cluster.dir, 'till'));
  appendFileSync(join(source, 'Procfile'), 'release: test -z "$BROKEN"\n');
  await deploy(ui.ash, 'till', source);
  await ui.send('PATCH', '/kith/apps/till/sites/leeds/config-vars', { BROKEN: 'yes' });
  await ui.act('Deploy an app to sites', { 'First sites': 'leeds' }, 'Deploy');
  await ui.sees(/v3 halted at leeds: .*release command/);
  await ui.audit('sites');
  await ui.act('Edit the rollout of till', { 'First sites': 'york' }, 'Save');
  await ui.act('Skip leeds for till', {}, 'Skip');
  await ui.sees('v3 is waiting for york (away)');
  await ui.act('Retry the rollout of till', {}, 'Retry');
  await ui.page.getByRole('button', { name: 'Turn off till at all sites' }).click();
  await ui.sees(/This stops till at .*york/);
  await ui.page.keyboard.press('Escape');
  await ui.act('Turn off till at all sites', {}, 'Turn off');
  await ui.sees('Not deployed to sites');
});
