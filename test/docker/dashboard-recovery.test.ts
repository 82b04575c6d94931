// @module-tag docker
// @module-tag chromium
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { useDashboard } from '../browser/dashboard.ts';
import { answers } from '../cluster/apps.ts';
import { useCluster } from '../cluster/cluster.ts';
import type { Peer } from '../cluster/peer.ts';
import { pushStandIns } from '../deploys/compose/stand-ins.ts';
import { startRegistry } from '../helpers/images.ts';

const env = { KITH_RUNTIME: 'docker' };
const cluster = useCluster(1, env);
const ui = useDashboard(cluster);

function noteOn({ dir }: Peer): string {
  const [volume] = globSync(join(dir, 'volumes', '*'));
  if (volume === undefined) throw new Error(`"${dir}" has no volume`);
  return join(volume, 'note');
}

test('an owner installs an app, backs it up and replaces its dead host, all in the browser', async () => {
  const { ash, page } = ui;
  const birch = cluster.stranger('birch');
  onTestFinished(async () => {
    cluster.killAll();
    for (const { dir } of [ash, birch]) if (existsSync(dir)) await removeFromEngine(dir);
  });
  await using registry = await startRegistry();
  await ui.send('PUT', `/kith/shared-registries/${registry.host}`, { plain_http: true });
  await pushStandIns(registry, 'memos', 'notes');
  await ui.outlastNetworkChanges();

  await ui.sees('A heartbeat');
  await ui.audit('first-steps');
  await ui.go('hosts');
  await ui.act('Invite a host', {}, 'Create the invite');
  const command = await page.getByLabel('Command', { exact: true }).inputValue();
  await birch.start({ args: command.replace('sudo kith service:install ', '').split(' '), env });
  await ui.sees('birch joined', 'dialog');
  await ui.audit('invite');
  await ui.button('Close').click();

  await ui.go('');
  await page.getByRole('link', { name: 'Choose an app' }).click();
  await page.getByRole('link', { name: /^Memos/ }).click();
  await ui.fillIn({
    'Host for data and devices': 'birch',
    'Registry mirror': registry.host,
    'Keep live copies on another host': false,
  });
  await ui.button('Install').click();
  await ui.sees('memos is running');

  writeFileSync(noteOn(birch), 'buy milk');
  await ui.go('apps/memos/data');
  await page.getByRole('button', { name: /^Back up volume data of memos to/ }).click();
  await ui.submit('Back up now');
  await ui.go('');
  await page
    .getByRole('region', { name: 'Not set up yet' })
    .filter({ hasNotText: /A heartbeat|Not covered yet|will soon back up|A first app/ })
    .waitFor();

  await birch.killWithContainers();
  await page.getByText('Is birch gone for good?').click();
  await ui.button('Replace birch').click();
  await page.locator('dialog .notice').first().waitFor();
  await ui.audit('replace');
  await ui.fillIn({ 'Type birch to confirm': 'birch' });
  await ui.submit('Replace');
  await ui.sees('birch was removed');
  await ui.sees('memos web.1 up');
  await answers(ash, 'memos', /^notes/);
  expect(readFileSync(noteOn(ash), 'utf8')).toBe('buy milk');
});
