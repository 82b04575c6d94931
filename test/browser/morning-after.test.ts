// @module-tag bubblewrap
// @module-tag cgroups
// @module-tag chromium
// @module-tag disks
// @module-tag postgresql
// @module-tag python
import { afterAll, beforeAll, expect, test } from 'vitest';
import { NIGHT_MS, playBadNight } from '../cluster/bad-night.ts';
import { useCluster } from '../cluster/cluster.ts';
import { useDashboard } from './dashboard.ts';

const cluster = useCluster(2);
const cleanUp = new DisposableStack();
afterAll(() => cleanUp.dispose());
beforeAll(async () => void (await playBadNight(cluster, cleanUp)), NIGHT_MS);
const ui = useDashboard(cluster);

async function openIncidents(): Promise<void> {
  await ui.go('');
  await ui.page.reload();
  await ui.page.getByText('in the last 24 hours').click();
}

function follow(incident: RegExp, name: string): Promise<void> {
  return ui.page
    .locator('.last-incidents p', { hasText: incident })
    .getByRole('link', { name })
    .first()
    .click();
}

test('one click shows the causes, also those on the dead host', async () => {
  await openIncidents();
  await ui.sees('panorama.tiff', '.last-incidents');
  const shown = await ui.page.locator('.last-incidents').innerText();
  for (const cause of [
    'panorama.tiff',
    'mail queue',
    'No such file',
    'LOCK TABLE',
    'turnover',
    'recordings',
    'birch',
  ])
    expect.soft(shown).toContain(cause);
  await ui.audit('morning');
});

test('a second click shows why requests failed', async () => {
  await openIncidents();
  await follow(/till/, 'Log');
  await ui.sees('the bank does not answer');
});

test("a second click shows an incident's plots, and names the host that they lack", async () => {
  await openIncidents();
  const at = await ui.page
    .locator('.last-incidents li', { hasText: /photos.*memory/ })
    .locator('time')
    .first()
    .getAttribute('datetime');
  await follow(/photos.*memory/, 'Plots');
  await ui.sees(/quota/i);
  await ui.sees('requests of birch');
  await ui.page.locator('.plot .plot-mark.outage').first().waitFor();
  expect(decodeURIComponent(ui.page.url())).toContain(`apps/photos/metrics?at=${at}`);
});

test("an app's summary says how long incidents lasted, and leads to an error that made none", async () => {
  await ui.go('apps/till');
  await ui.sees(/requests failed.*lasted/);
  await ui.go('');
  await ui.page.getByRole('link', { name: 'shop', exact: true }).first().click();
  await ui.page.getByRole('link', { name: 'Log of the latest' }).click();
  await ui.sees("KeyError: 'voucher'", '.suspects');
});

test('a search finds the one exception among 50,000 lines', async () => {
  await ui.go('');
  await ui.page.getByRole('link', { name: 'shop', exact: true }).first().click();
  await ui.page.getByRole('link', { name: 'Monitor' }).click();
  await ui.sees('Lines from birch may be missing');
  await ui.fillIn({ Text: 'error' });
  await ui.page.keyboard.press('Enter');
  await ui.page.getByRole('link', { name: "KeyError: 'voucher'" }).first().click();
  await ui.sees(/Traceback.*app\.py.*KeyError/);
});
